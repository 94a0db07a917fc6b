/**
 * Compares what the nodes believe about time with the true time of the simulation:
 *
 * - `lives-its-ttl`: a write sees a time no earlier than that of its call, and the log's clock is
 *   never ahead. The model checks that keys expire by that clock, so each lives at least its TTL.
 * - `ticks-within-time`: a node counts no more ticks than time has passed on its monotonic clock.
 *
 * Wall clocks differ, so "earlier" and "ahead" are judged by the slowest and the fastest of them.
 * HistoryChecker.ts checks in the same way that no read shows what has expired.
 */
import * as Command from "../../kv/Command.js"
import type { Node } from "../../node/Node.js"
import { monotonicMillis, TICK_MILLIS } from "../../node/Ticker.js"
import type { Host } from "../cluster/Host.js"
import * as SimClock from "../engine/SimClock.js"
import type { World } from "../engine/World.js"
import type { Applied, Call } from "./History.js"

/** How a process has counted so far. */
interface Counting {
  readonly node: Node["Type"]
  ticks: number
  /** The most by which its ticks have lagged behind its clock at the end of a turn. */
  lagMillis: number
}

export class TimeOracle {
  readonly #world: World
  readonly #hosts: ReadonlyArray<Host>
  readonly #counting: Array<Counting | undefined> = []
  /** The log's clock when each command was applied, by index. */
  readonly #logMillis = new Map<number, number>()
  #latestMillis = 0

  constructor(world: World, hosts: ReadonlyArray<Host>) {
    this.#world = world
    this.#hosts = hosts
  }

  /** Call this after each event, with all commands that have been applied. */
  observe(commands: ReadonlyArray<Applied>): void {
    for (const host of this.#hosts) this.#checkTicks(host)
    // Only the cache is known to keep its time in `Time` commands.
    if (!this.#hosts.some(({ replica }) => replica?.machine.cacheStore !== undefined)) return
    for (const each of commands.slice(this.#logMillis.size)) this.#follow(each)
  }

  /** Checks the time from which the TTLs of all acknowledged writes were counted. */
  checkWrites(calls: ReadonlyArray<Call>): void {
    for (const { calledAtMillis = 0, client, id, index = 0, request } of calls) {
      const logMillis = request.kind === "write" ? this.#logMillis.get(index) : undefined
      if (logMillis === undefined || logMillis >= calledAtMillis) continue
      this.#world.violate(
        "lives-its-ttl",
        `operation ${id} (client ${client}) was applied at index ${index} with a time that had ` +
          `passed ${calledAtMillis - logMillis} ms before it was called, by the slowest clock`
      )
    }
  }

  #follow({ command: bytes, index }: Applied): void {
    const command = Command.decode(bytes)
    if (command?._tag === "Time") {
      this.#latestMillis = Math.max(this.#latestMillis, command.millis)
      const clocks = this.#hosts.map(({ clock }) => clock)
      const aheadMillis = command.millis - SimClock.latestAt(clocks, this.#world.nowMicros)
      if (aheadMillis > 0) {
        this.#world.violate(
          "lives-its-ttl",
          `the time at index ${index} of the log is ${aheadMillis} ms ahead of the fastest clock`
        )
      }
    }
    this.#logMillis.set(index, this.#latestMillis)
  }

  /** A turn may count up to one tick more than has passed, because it carries a remainder over. */
  #checkTicks({ clock, id, node, number }: Host): void {
    if (node === undefined) return
    const ticks = node.state().now
    let counting = this.#counting[number]
    if (counting?.node !== node) {
      counting = this.#counting[number] = { node, ticks, lagMillis: -Infinity }
    }
    if (ticks === counting.ticks) return
    const lagMillis = monotonicMillis(clock.service) - ticks * TICK_MILLIS
    const gainedMillis = counting.lagMillis - lagMillis
    counting.ticks = ticks
    counting.lagMillis = Math.max(counting.lagMillis, lagMillis)
    if (gainedMillis < TICK_MILLIS) return
    this.#world.violate(
      "ticks-within-time",
      `${id} has counted ${gainedMillis} ms more than have passed on its clock`
    )
  }
}
