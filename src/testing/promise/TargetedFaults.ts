/**
 * Faults that a clock would hardly ever place: right after a request has left, or in the middle of
 * a reply. Their chance falls with each request. So a short test and a handshake get their faults,
 * and a long test still gets on. The test's own requests to the cluster are spared.
 */
import type * as Rng from "../../sim/engine/Rng.ts"
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import type { RandomFaults } from "./RandomFaults.ts"
import { GREETING } from "./RespText.ts"
import type { Run } from "./Run.ts"
import type { SimProcess } from "./SimProcess.ts"
import type { Open, Wire, WireHandlers } from "./Wire.ts"

/**
 * The n-th request of a machine is struck with a probability of 1 / (n + x), where x is one of
 * these numbers. Seeds take the numbers in turn.
 */
const REQUEST_ODDS = [4, 0.1, 0.1, 0.3, 0.5] as const

/** The same for the n-th message of a connection. Each break adds to it for the whole machine. */
const BREAK_ODDS = [4, 12, 40] as const
const ODDS_PER_BREAK = 1

/** The share of replies that arrive in two pieces, and the time between these. */
const PIECES_PER_MILLE = 500
const PIECE_MICROS = 50

const isOneIn = (rng: Rng.Rng, odds: number): boolean => rng.below(2 ** 30) * odds < 2 ** 30

interface Counts {
  requests: number
  connections: number
  breaks: number
}

export class TargetedFaults {
  readonly #run: Run
  readonly #faults: RandomFaults
  readonly #requestOdds: number
  readonly #breakOdds: number
  readonly #counts = new Map<string, Counts>()

  constructor(run: Run, faults: RandomFaults) {
    const seed = Math.abs(run.core.world.scenario.seed)
    this.#run = run
    this.#faults = faults
    this.#requestOdds = REQUEST_ODDS[seed % REQUEST_ODDS.length]!
    this.#breakOdds = BREAK_ODDS[seed % BREAK_ODDS.length]!
  }

  /** The process has sent a request of the application. */
  requested(process: SimProcess): void {
    if (!this.#faults.areOn || process.isTest) return
    const count = ++this.#countsOf(process).requests
    const name = `r${process.host.number}.${count}`
    const rng = this.#faults.rngOf(name)
    if (!isOneIn(rng, count + this.#requestOdds)) return
    const inject = () => this.#faults.atRequest(name, rng, process)
    this.#run.core.world.timeline.after(0, NO_NODE, "fault", inject)
  }

  /** For a new connection. `breaks` is called for each message, and tells whether it ends there. */
  connected(
    process: SimProcess
  ): { readonly rng: Rng.Rng; readonly breaks: (when: string) => boolean } {
    const counts = this.#countsOf(process)
    const name = `c${process.host.number}.${++counts.connections}`
    const rng = this.#faults.rngOf(name)
    let [age, isBroken] = [0, process.isTest]
    const breaks = (when: string): boolean => {
      if (isBroken || !this.#faults.has("disconnect")) return false
      const odds = this.#breakOdds + age++ + ODDS_PER_BREAK * counts.breaks
      if (!isOneIn(rng, odds) || !this.#faults.allows(`${name}.${age}`)) return false
      counts.breaks++
      this.#run.history.addFault(`a connection of ${process.name} breaks ${when}`, process.name)
      return isBroken = true
    }
    return { rng, breaks }
  }

  /** Opens the client's end of a connection. It leads to the cluster unless it has a `server`. */
  onWire(client: SimProcess, handlers: WireHandlers, open: Open, server?: SimProcess): Wire {
    if (!this.#faults.areOn || client === server) return open(handlers)
    const { breaks, rng } = this.connected(client.isTest ? server ?? client : client)
    const reset = (): void => handlers.failed("read", "ECONNRESET")
    /** Each has a turn coming. What arrives meanwhile must stay behind them. */
    const due: Array<() => void> = []
    const inTurn = (work: () => void): void => void (due.push(work), due.shift()!())
    const wire = open({
      connected: handlers.connected,
      ended: () => inTurn(handlers.ended),
      failed: (...given) => inTurn(() => handlers.failed(...given)),
      received: (text) => {
        // The length of a reply must not change the run: that of INFO has real figures.
        const at = Math.floor(text.length * rng.below(1_000) / 1_000)
        const isCut = rng.chance(PIECES_PER_MILLE) && this.#faults.has("messages")
        const isLost = breaks("within a reply")
        if (!isCut && !isLost) return inTurn(() => handlers.received(text))
        due.push(() => at > 0 && handlers.received(text.slice(0, at)))
        client.post(() => due.shift()!(), PIECE_MICROS)
        inTurn(isLost ? reset : () => handlers.received(text.slice(at)))
      }
    })
    const write: Wire["write"] = (text, taken) => {
      if (text !== "" && !GREETING.test(text)) this.requested(client)
      if (text !== "" && breaks("after a request")) client.post(reset)
      wire.write(text, taken)
    }
    return { ...wire, write }
  }

  #countsOf({ name }: SimProcess): Counts {
    return this.#counts.getOrInsert(name, { requests: 0, connections: 0, breaks: 0 })
  }
}
