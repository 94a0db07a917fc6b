/**
 * TCP between the processes of an application. The name of a machine leads to that machine. Any
 * other host leads to the caller's own server on that port, or else to any, as a balancer does.
 */
import * as Latin1 from "../../base/bytes/Latin1.js"
import { Pipe } from "../../sim/clients/Pipe.js"
import * as Dice from "../../sim/engine/Dice.js"
import type { Run } from "./Run.js"
import type { SimProcess, Wire, WireHandlers } from "./SimProcess.js"

interface Listener {
  readonly process: SimProcess
  readonly port: number
  readonly accept: (wire: Wire) => WireHandlers
}

export class Servers {
  readonly #run: Run
  readonly #dice: Dice.Dice
  readonly #listeners = new Set<Listener>()
  readonly #ends = new Set<{ readonly process: SimProcess; readonly reset: () => void }>()
  #lastPort = 49_151

  constructor(run: Run) {
    this.#run = run
    this.#dice = Dice.make(run.core.world.scenario.seed, "servers")
  }

  listen(process: SimProcess, port: number, accept: Listener["accept"]) {
    const listener = { process, port: port || ++this.#lastPort, accept }
    const close = (): void => void this.#listeners.delete(listener)
    this.#listeners.add(listener)
    process.finalizers.add(close)
    return { port: listener.port, close }
  }

  reset(process: SimProcess | undefined): void {
    for (const end of this.#ends) if (end.process === process) end.reset()
  }

  dial(client: SimProcess, host: string, port: number, handlers: WireHandlers): Wire {
    const isNamed = this.#run.machines.some(({ name }) => name === host)
    const all = [...this.#listeners].filter((each) => each.port === port)
    const listener = all.find(({ process }) => process.name === (isNamed ? host : client.name)) ??
      (isNamed ? undefined : all[this.#dice.below(all.length || 1)])
    if (listener === undefined) {
      this.#run.history.add(`${client.name} finds no simulated server at ${host}:${port}`)
      client.post(() => handlers.failed("connect", "ECONNREFUSED"), 500)
      return { write: () => {}, end: () => {}, reset: () => {} }
    }
    let served: WireHandlers | undefined
    const up = this.#way(client, listener.process, () => handlers, () => served)
    const down = this.#way(listener.process, client, () => served, () => handlers)
    // The kernel answers, also for a paused process.
    up.pipe.send(300, () => {
      down.send(handlers.connected)
      listener.process.post(() => {
        if (this.#listeners.has(listener)) served = listener.accept(down)
        else down.reset()
      })
    })
    return up
  }

  #way(
    from: SimProcess,
    to: SimProcess,
    own: () => WireHandlers | undefined,
    other: () => WireHandlers | undefined
  ) {
    const { core: { faults, world }, history } = this.#run
    const isOpen = () => faults.areNear(from.host, to.host)
    const pipe = new Pipe(world.timeline, isOpen, () => undefined, Infinity)
    const send = (work: () => void) =>
      pipe.send(200 + this.#dice.exponential(300), () => void to.post(work))
    let hasEnded = false
    const end = { process: from, reset: () => from.post(() => own()?.failed("read", "ECONNRESET")) }
    const reset = (): void => {
      from.finalizers.delete(reset)
      if (this.#ends.delete(end) && !hasEnded) send(() => other()?.failed("read", "ECONNRESET"))
    }
    this.#ends.add(end)
    from.finalizers.add(reset)
    return {
      pipe,
      send,
      reset,
      write: (text: string): void => {
        if (!from.isAlive || text === "") return
        world.recorder.mixBytes(Latin1.encode(text))
        const line = text.slice(0, 200).split("\r\n")[0]!.replaceAll(/[^ -~]+/g, " ")
        history.add(`${from.name} to ${to.name}: ${line}`)
        send(() => other()?.received(text))
      },
      end: (): void => {
        hasEnded = true
        send(() => other()?.ended())
      }
    }
  }
}
