/**
 * Decides where a connection leads. A port of the cluster leads to its nodes, and the name of a
 * machine to that machine. Any other host leads to the caller's own server on that port, or else to
 * any, as a balancer does.
 */
import { AsyncResource } from "node:async_hooks"
import { Pipe, RETRANSMIT_MICROS } from "../../sim/clients/Pipe.ts"
import * as Rng from "../../sim/engine/Rng.ts"
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import { currentLine } from "../RealWaits.ts"
import type { Run } from "./Run.ts"
import type { SimProcess } from "./SimProcess.ts"
import type { Open, Wire, WireHandlers } from "./Wire.ts"
import { NO_WIRE } from "./Wire.ts"
import type { Dependencies } from "./WireEnd.ts"
import { WireEnd } from "./WireEnd.ts"

/** The ports that a system hands out. */
const [FIRST_FREE_PORT, FREE_PORTS] = [49_152, 16_384]

interface Listener {
  readonly process: SimProcess
  readonly port: number
  readonly accept: (from: number, open: Open) => void
}

/** `from` is the port of the client. */
export interface Destination {
  readonly from: number
  readonly host: string
  readonly port: number
}

export class Servers {
  readonly #run: Run
  readonly #rng: Rng.Rng
  readonly #deps: Dependencies
  readonly #listeners = new Set<Listener>()
  /** By port: what has been refused there, or undefined once anything has listened. */
  readonly #missing = new Map<number, string | undefined>()
  #ports = 0

  constructor(run: Run) {
    const { core, history } = this.#run = run
    const rng = this.#rng = Rng.make(core.world.scenario.seed, "servers")
    const delayMicros = (): number => {
      const { delay, dropPerMille } = core.network.conditions
      const lostMicros = rng.chance(dropPerMille) ? RETRANSMIT_MICROS : 0
      return delay.leastMicros + rng.exponential(delay.meanMicros) + lostMicros
    }
    this.#deps = { core, history, delayMicros, ends: new Set() }
  }

  /** Tells of the first connection to a port on which nothing has ever listened. */
  get missing(): string | undefined {
    return this.#missing.values().find((each) => each !== undefined)
  }

  freePort(): number {
    return FIRST_FREE_PORT + this.#ports++ % FREE_PORTS
  }

  portsOf(process: SimProcess | undefined): ReadonlyArray<number> {
    return [...this.#listeners].flatMap((each) => each.process === process ? [each.port] : [])
  }

  /** Returns the function that ends it; undefined if the port is in use. */
  listen(process: SimProcess, port: number, accept: Listener["accept"]): (() => void) | undefined {
    const { core, history, ports } = this.#run
    if (ports.has(port) || this.portsOf(process).includes(port)) return undefined
    const listener = { process, port, accept: AsyncResource.bind(accept) }
    const close = (): void => {
      this.#listeners.delete(listener)
      process.finalizers.delete(close)
    }
    if (!process.isAlive) return close
    this.#listeners.add(listener)
    this.#missing.set(port, undefined)
    process.finalizers.add(close)
    history.add(`${process.name} listens on port ${port}`)
    // A test that waits for this looks after each event.
    core.world.timeline.after(0, NO_NODE, "a server listens", () => {})
    return close
  }

  /** The connections of `process` to other processes. */
  connectionsOf(process: SimProcess | undefined): ReadonlyArray<WireEnd> {
    return [...this.#deps.ends].filter((end) =>
      end.process === process && end.other.process !== process
    )
  }

  dial(client: SimProcess, to: Destination, handlers: WireHandlers): Wire {
    const { core: { faults, world }, history, machines, ports, targetedFaults } = this.#run
    const { from, host, port } = to
    if (!client.isAlive) return NO_WIRE
    if (ports.has(port)) {
      return targetedFaults.onWire(client, handlers, (it) => ports.dial(client, port, it))
    }
    const named = machines.find(({ name }) => name.toLowerCase() === host.toLowerCase())
    const listener = this.#listenerFor(client, named?.name, port)
    if (listener === undefined) {
      history.add(`${client.name} finds no server at ${host}:${port}`, client.name)
      if (!this.#missing.has(port)) this.#missing.set(port, missingAt(client, to))
      const isNear = (): boolean => faults.areNear(client.host, (named ?? client).host)
      const refuse = () => client.post(() => handlers.failed("connect", "ECONNREFUSED"))
      new Pipe(world.timeline, isNear, () => undefined, Infinity).send(
        this.#deps.delayMicros(),
        refuse
      )
      return NO_WIRE
    }
    const own = new WireEnd(this.#deps, client, listener.process)
    const { other } = own
    const opening = (end: WireEnd): Open => (it) => Object.assign(end, { handlers: it })
    own.send(() => {
      other.send(() => own.tell(({ connected }) => connected()))
      other.process.post(() => {
        if (this.#listeners.has(listener)) listener.accept(from, opening(other))
        else other.close(true)
      })
    })
    return targetedFaults.onWire(client, handlers, opening(own), listener.process)
  }

  #listenerFor(client: SimProcess, named: string | undefined, port: number): Listener | undefined {
    const all = [...this.#listeners].filter((each) => each.port === port)
    const own = all.find(({ process }) => process.name === (named ?? client.name))
    return named === undefined ? own ?? all[this.#rng.below(all.length || 1)] : own
  }
}

const missingAt = ({ name }: SimProcess, { host, port }: Destination): string =>
  `${name} waits for a connection to port ${port} of ${host}, which is not simulated, ` +
  `${currentLine()}. Nothing has listened there in the whole run. Launch a server on that port ` +
  "and await cluster.listening, set the option port if it is Redis, or use cluster.real"
