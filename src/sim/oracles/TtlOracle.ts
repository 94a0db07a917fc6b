/**
 * Checks that a key lives at least its TTL, by the true time of the simulation: a write sees no
 * time from before its call, and the log's clock is never ahead. The model checks that keys expire
 * by that clock. Wall clocks differ, so the slowest and the fastest of them set the tolerance.
 */
import * as Command from "../../contract/Command.ts"
import type { Host } from "../cluster/Host.ts"
import * as SimClock from "../engine/SimClock.ts"
import type { World } from "../engine/World.ts"
import type { Applied, Call } from "./History.ts"

export class TtlOracle {
  readonly #world: World
  readonly #hosts: ReadonlyArray<Host>
  /** The log's clock when each command was applied, by index. */
  readonly #logMillis = new Map<number, number>()
  #latestMillis = 0

  constructor(world: World, hosts: ReadonlyArray<Host>) {
    this.#world = world
    this.#hosts = hosts
  }

  /** Call this after each event, with all commands that have been applied. */
  observe(commands: ReadonlyArray<Applied>): void {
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
    if (command?._tag === "ResetTime") {
      this.#latestMillis = Math.min(this.#latestMillis, command.millis)
    }
    this.#logMillis.set(index, this.#latestMillis)
  }
}
