/**
 * All writes of the Redis clients pass through here on their way to the node. One that seems to
 * change nothing is *held*: it waits like a linearizable read, and then gets a dry run
 * (docs/adr/0057-dry-runs.md). If that run is given up, the write enters the log after all.
 *
 * A write takes effect after the earlier writes of its connection. It also follows those that their
 * clients may have given up, so that an old write cannot overwrite its repetition. Three rules
 * keep that order:
 *
 * - No write is held behind a logged write of its connection, or behind an unknown outcome.
 * - All held writes enter the log before a write that must not pass one of them.
 * - A held write is not answered while it must follow a write that is not applied.
 */
import { Queue } from "../../base/Queue.js"
import { SequenceMap } from "../../base/SequenceMap.js"
import * as OverdueKeys from "../../kv/commands/OverdueKeys.js"
import * as DryRun from "../../kv/DryRun.js"
import type { Before, Node, ReadOutcome, WriteOutcome } from "../../node/Node.js"
import type { Sender } from "../../node/requests/Sender.js"
import type { Server } from "../commands/Command.js"
import type { ConnectionTurns } from "./ConnectionTurns.js"
import { Forecast } from "./Forecast.js"

/** A client may have given up an older write, although the node has not yet seen it close. */
export const PATIENCE_MILLIS = 50

/** About the CPU time that is wasted on a held write which enters the log untried. */
const HOLD_MILLIS = 0.02

/** The numbers of unanswered writes of one connection. At least one of them is 0. */
export interface Line {
  held: number
  logged: number
}

export interface Write {
  readonly line: Line
  readonly command: Uint8Array
  readonly sender: Sender | undefined
  readonly before: Before | undefined
  /** `isDry` says that there is no entry. The index is then that of the last one. */
  readonly answer: (outcome: WriteOutcome, isDry: boolean) => void
  /** When it arrived, by `EventLoop.monotonicMillis`. */
  readonly sinceMillis: number
  /** Its place in the order of arrival. `start` sets it. */
  number: number
}

/** What is known of a request that may change nothing. */
export interface Candidate {
  /** See Forecast.ts. */
  readonly slot: number
  readonly isScript: boolean
}

interface Held {
  readonly write: Write
  readonly slot: number
  isHeld: boolean
  confirmation: ReadOutcome | undefined
}

const UNKNOWN: WriteOutcome = { _tag: "UnknownOutcome" }

/** Whether the write has missed its deadline with its confirmation. A bulk load has none. */
const isLate = ({ sender }: Write, confirmation: ReadOutcome): boolean =>
  confirmation._tag === "Refused" && sender?.isBulk !== true &&
  (confirmation.reason === "NoLeader" || confirmation.reason === "Behind")

export interface Parts extends Pick<Server, "draw" | "loop" | "store"> {
  readonly node: Node["Type"]
  readonly turns: ConnectionTurns
}

export class HeldWrites {
  /** Used by `ConnectionTurns`. */
  scheduled = false
  readonly #parts: Parts
  readonly #forecast = new Forecast()
  readonly #held = new Queue<Held>()
  /** The held and the logged writes without an outcome, in the order of their arrival. */
  readonly #open = new SequenceMap<Write>()
  #arrivals = 0
  /** Writes that have arrived by this time may be given up, however young they are. */
  #doubtfulUntilMillis = -Infinity
  #lastMillis = -Infinity
  /** The number of unknown outcomes, and of those that a later entry of this node has followed. */
  #unknown = 0
  #followed = 0

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** For the pops of blocking commands, which keep their order among the other writes. */
  readonly write: Node["Type"]["write"] = (command, answer, before, sender) => {
    const sinceMillis = this.#parts.loop.monotonicMillis()
    const line = { held: 0, logged: 0 }
    this.start({ line, command, sender, before, answer, sinceMillis, number: 0 }, undefined)
  }

  /** Calls `write.answer`, but not before it returns. Only `UnknownOutcome` may not be the last. */
  start(write: Write, candidate: Candidate | undefined): void {
    const { line, sinceMillis } = write
    // The process may have been paused, and the close may be right behind the write.
    if (sinceMillis > this.#lastMillis + PATIENCE_MILLIS) this.doubt(sinceMillis + PATIENCE_MILLIS)
    if (write.sender?.hasEnded === true) this.doubt(sinceMillis)
    this.#lastMillis = sinceMillis
    this.#open.add(write.number = ++this.#arrivals, write)
    if (candidate !== undefined && this.#seemsIdle(write, candidate)) {
      return this.#hold(write, candidate.slot)
    }
    const oldest = this.#held.first?.write
    if (line.held > 0 || (oldest && this.#mayBeGivenUp(oldest, sinceMillis))) this.logAll()
    this.#log(write)
  }

  /** From now on, no write passes one that has arrived by this time. */
  doubt(untilMillis: number): void {
    this.#doubtfulUntilMillis = Math.max(this.#doubtfulUntilMillis, untilMillis)
  }

  logAll(): void {
    const nowMillis = this.#parts.loop.monotonicMillis()
    for (let held = this.#held.first; held !== undefined; held = this.#held.first) {
      this.#forecast.wasted(held.slot, nowMillis - HOLD_MILLIS, nowMillis)
      this.#log(this.#take())
    }
  }

  /** Decides the held writes in their order, within the time of a turn. */
  turn(nowMillis: number): void {
    const { loop, turns } = this.#parts
    for (let now = nowMillis;; now = loop.monotonicMillis()) {
      const { first } = this.#held
      if (first?.confirmation === undefined) return
      if (turns.isOver(now)) return turns.schedule(this)
      if (!this.#decide(first, first.confirmation, now)) return
    }
  }

  #mayBeGivenUp({ sinceMillis }: Write, nowMillis: number): boolean {
    return sinceMillis <= Math.max(this.#doubtfulUntilMillis, nowMillis - PATIENCE_MILLIS)
  }

  /** Only a guess, by the log's clock and by a state that may lag. */
  #seemsIdle({ command, line, sinceMillis }: Write, { isScript, slot }: Candidate): boolean {
    const { loop, node, turns } = this.#parts
    if (line.logged > 0 || this.#followed < this.#unknown) return false
    if (!this.#forecast.isWorthTrying(slot, sinceMillis)) return false
    if (node.state().leader === undefined) return false
    // A script costs too much to run it twice, and a command too little to risk a round trip.
    if (isScript && this.#forecast.isIdle(slot)) return true
    const fromMillis = loop.monotonicMillis()
    if (turns.isOver(fromMillis)) return true
    if (this.#run(command, 0, () => this.#hasLeadersTime(0, Infinity))) return true
    this.#forecast.wasted(slot, fromMillis, loop.monotonicMillis())
    return false
  }

  #hold(write: Write, slot: number): void {
    const { node, turns } = this.#parts
    const held: Held = { write, slot, isHeld: true, confirmation: undefined }
    write.line.held++
    this.#held.add(held)
    const confirmed = (outcome: ReadOutcome): void => {
      held.confirmation = outcome
      if (held.isHeld) return turns.schedule(this)
      // The timeout of the write has begun anew in the log, but its client must not wait longer.
      if (isLate(write, outcome) && this.#open.get(write.number)) write.answer(UNKNOWN, true)
    }
    node.read(confirmed, "linearizable", undefined, write.sender)
  }

  /** Answers the first held write, or logs it. Returns false if it must wait. */
  #decide({ slot, write }: Held, confirmation: ReadOutcome, nowMillis: number): boolean {
    if (confirmation._tag === "Refused") {
      if (isLate(write, confirmation)) this.#answer(this.#take(), confirmation, true)
      else this.logAll()
      return true
    }
    const [oldest] = this.#open.values()
    const mustFollow = oldest !== write && this.#mayBeGivenUp(oldest!, nowMillis)
    // In a backlog, the node knows best which writes may pass.
    if (this.#followed < this.#unknown || (mustFollow && oldest!.sender?.heldBack)) this.logAll()
    else if (mustFollow) return false
    else this.#runOrLog(write, slot, confirmation.nowMillis ?? 0, nowMillis)
    return true
  }

  #runOrLog(write: Write, slot: number, clockMillis: number, nowMillis: number): void {
    const { loop, store } = this.#parts
    const { before, command, line, sinceMillis } = write
    const hasLeadersTime = () => this.#hasLeadersTime(clockMillis, nowMillis - sinceMillis)
    // `before` runs the earlier reads of the connection, which may need the leader's time.
    const mayRun = before === undefined ||
      (!OverdueKeys.exist(store, clockMillis) && hasLeadersTime())
    const result = mayRun ? this.#run(command, clockMillis, hasLeadersTime) : undefined
    if (result === undefined) {
      this.#forecast.wasted(slot, nowMillis, loop.monotonicMillis())
      return line.held > 1 ? this.logAll() : this.#log(this.#take())
    }
    this.#forecast.saved(slot)
    if (before !== undefined) store.overdue.hide(clockMillis, () => before(true))
    result.count()
    this.#answer(this.#take(), { _tag: "Done", answer: result.answer, index: store.index }, true)
  }

  #run(
    command: Uint8Array,
    nowMillis: number,
    hasLeadersTime: () => boolean
  ): DryRun.Result | undefined {
    const { draw, node, store } = this.#parts
    const featureLevel = node.features.level()
    return DryRun.run(store, command, { draw: draw(), featureLevel, hasLeadersTime, nowMillis })
  }

  #hasLeadersTime(clockMillis: number, waitedMillis: number): boolean {
    return this.#parts.node.isLeadersTime?.(clockMillis, waitedMillis) === true
  }

  #take(): Write {
    const held = this.#held.take()!
    held.isHeld = false
    held.write.line.held--
    return held.write
  }

  #log(write: Write): void {
    const { before, command, line, sender } = write
    const unknown = this.#unknown
    line.logged++
    const ended = (outcome: WriteOutcome): void => {
      line.logged--
      // The node applies its entries in order, so the unknown ones have come first or never will.
      if (outcome._tag === "Done") this.#followed = Math.max(this.#followed, unknown)
      else if (outcome._tag === "UnknownOutcome") this.#unknown++
      this.#answer(write, outcome, false)
      if (this.#held.first?.confirmation !== undefined) this.#parts.turns.schedule(this)
    }
    this.#parts.node.write(command, ended, before, sender)
  }

  #answer(write: Write, outcome: WriteOutcome, isDry: boolean): void {
    this.#open.take(write.number)
    write.answer(outcome, isDry)
  }
}
