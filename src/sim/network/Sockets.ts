/**
 * The network side of each simulated machine: which process runs there, and which messages have
 * arrived while it was paused.
 */
import type { World } from "../engine/World.ts"
import type { Endpoint } from "./SimHandshake.ts"

/**
 * Maximum number of messages that wait for a paused process, or on a link with a `Clog` fault.
 * Beyond it the oldest are dropped.
 */
export const HELD_LIMIT = 4_096

/** Average time between the deliveries of two messages that have waited for the same process. */
const HANDOVER_MICROS = 300

interface Socket {
  endpoint: Endpoint | undefined
  isPaused: boolean
  /** Messages that arrived while the process was paused. */
  inbound: Array<() => void>
}

export class Sockets {
  readonly #world: World
  readonly #sockets: ReadonlyArray<Socket>

  constructor(world: World) {
    this.#world = world
    this.#sockets = Array.from({ length: world.scenario.nodes }, () => ({
      endpoint: undefined,
      isPaused: false,
      inbound: []
    }))
  }

  /** The process that runs at the node, if any. */
  endpointOf(node: number): Endpoint | undefined {
    return this.#sockets[node]!.endpoint
  }

  begin(node: number, endpoint: Endpoint): void {
    this.#sockets[node]!.endpoint = endpoint
  }

  end(node: number): void {
    const socket = this.#sockets[node]!
    socket.endpoint = undefined
    socket.isPaused = false
    socket.inbound = []
  }

  /** Holds back messages to a paused process, as socket buffers do after SIGSTOP. */
  pause(node: number): void {
    this.#sockets[node]!.isPaused = true
  }

  resume(node: number): void {
    this.#sockets[node]!.isPaused = false
    this.#drain(node)
  }

  /**
   * Calls `call` when the process has received all earlier messages. Does nothing if no process
   * runs at the node.
   */
  arrive(to: number, call: (endpoint: Endpoint) => void): void {
    const socket = this.#sockets[to]!
    const arrive = (): void => {
      if (socket.endpoint !== undefined) call(socket.endpoint)
    }
    if (!socket.isPaused && socket.inbound.length === 0) return arrive()
    if (socket.inbound.push(arrive) > HELD_LIMIT) socket.inbound.shift()
  }

  /**
   * Delivers the waiting messages one after the other, as an operating system does. The node may
   * run in between.
   */
  #drain(node: number): void {
    const socket = this.#sockets[node]!
    if (socket.isPaused || socket.inbound.length === 0) return
    const micros = this.#world.chooser.delay("network", 0, HANDOVER_MICROS)
    this.#world.timeline.after(micros, node, "message", () => {
      if (socket.isPaused) return
      socket.inbound.shift()?.()
      this.#drain(node)
    })
  }
}
