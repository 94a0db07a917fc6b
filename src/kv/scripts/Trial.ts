/**
 * A script that has done more than `Limits.trialBytes` of work is on trial: its writes stay only if
 * a later entry of the log says so (docs/adr/0037-long-scripts.md). A stopped script changes
 * nothing, so replicas need not stop it at the same instruction. They only have to agree on its
 * verdict, which is the first entry after the script that concerns it.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Once } from "../../contract/ClientCommand.ts"
import type { Ruling } from "../../contract/Command.ts"
import * as Command from "../../contract/Command.ts"
import type { ClientTable } from "../clients/ClientTable.ts"

export const DEFAULT_TIME_LIMIT_MILLIS = 60_000

/** `Copy`: an earlier run of the same script was stopped for its time or its memory. */
export type Outcome = Ruling | "Copy" | "Kill"

/** Tells whether a script may go on, and allocate another `bytes` at once. */
export type MemoryGuard = (bytes: number) => boolean

/** What one node knows and has been told about long scripts. None of it is replicated. */
export class Trials {
  current: Trial | undefined
  /** After this time, this node stops a script if it is the leader. */
  timeLimitMillis = DEFAULT_TIME_LIMIT_MILLIS
  /** Called when a trial begins. By default there is always room. */
  guardMemory: () => MemoryGuard = () => () => true
  /** The index of the last SCRIPT KILL that has ended a script on this node. */
  lastKillIndex = 0
}

const is = (word: Uint8Array, name: string): boolean =>
  word.length === name.length && Latin1.decode(word, 0, word.length).toLowerCase() === name

/** SCRIPT KILL and FUNCTION KILL are the same: each ends scripts and functions. */
export const isKill = (words: Command.Words): boolean =>
  words.length === 2 && is(words[1]!, "kill") &&
  (is(words[0]!, "script") || is(words[0]!, "function"))

/** Whether the client's write was applied before the trial, or its client had ended by then. */
const isSpent = (write: Once, clients: ClientTable, trialIndex: number): boolean =>
  write.client < trialIndex && write.sequence <= (clients.find(write)?.sequence ?? Infinity)

const verdictIn = (
  bytes: Uint8Array,
  counts: (write: Once) => boolean = () => true
): Command.Verdict | "Kill" | undefined => {
  const command = Command.decode(bytes)
  if (command?._tag === "Once") return counts(command) ? verdictIn(command.command) : undefined
  if (command?._tag === "Call") return isKill(command.words) ? "Kill" : undefined
  return command?._tag === "Verdict" ? command : undefined
}

/** Whether an encoded command can decide a trial. */
export const isVerdict = (bytes: Uint8Array): boolean => verdictIn(bytes) !== undefined

/** What is on trial. */
export interface Subject {
  /** The SHA-1 of a script, or the name of a function. */
  readonly sha: string
  /** The request, if it calls a function. */
  readonly call?: Command.Words
}

/** Implements `Trial` of service/StateMachine.ts. */
export class Trial {
  readonly index: number
  readonly ordinal: number
  readonly sha: string
  readonly call: Command.Words | undefined
  millis = 0
  /** What this replica would rule. Undefined while it runs the script. */
  finding: Ruling | undefined
  outcome: Outcome | undefined
  readonly #trials: Trials
  readonly #clients: ClientTable | undefined

  /** Without `clients`, every copy of a client's kill counts. */
  constructor(
    trials: Trials,
    { call, index, ordinal, sha }: Subject & Omit<Command.Verdict, "_tag" | "ruling">,
    clients?: ClientTable
  ) {
    this.#clients = clients
    this.#trials = trials
    this.index = index
    this.ordinal = ordinal
    this.sha = sha
    this.call = call
  }

  get isDecided(): boolean {
    return this.outcome !== undefined
  }

  get isWaiting(): boolean {
    return this.finding !== undefined && !this.isDecided
  }

  isDecidedBy(verdict: Uint8Array): boolean {
    return this.#outcomeBy(verdict) !== undefined
  }

  decide(verdict: Uint8Array, index: number): void {
    this.outcome = this.#outcomeBy(verdict)
    if (this.outcome === "Kill") this.#trials.lastKillIndex = index
  }

  dismiss(): void {
    this.outcome = "Kill"
  }

  propose(): Uint8Array | undefined {
    const isLate = this.millis >= this.#trials.timeLimitMillis
    const ruling = this.finding ?? (isLate ? "Time" : undefined)
    const { index, ordinal, sha } = this
    return ruling && Command.encode({ _tag: "Verdict", ruling, index, ordinal, sha })
  }

  describe(): string {
    const running = `a script is running: ${this.sha}, for ${(this.millis / 1000).toFixed(1)} s`
    return this.isDecided
      ? `${running}. Its verdict is in the log, and this node is carrying it out`
      : `${running}. SCRIPT KILL at any node ends it and undoes its writes`
  }

  #outcomeBy(bytes: Uint8Array): Outcome | undefined {
    const clients = this.#clients
    const verdict = verdictIn(bytes, (write) => !(clients && isSpent(write, clients, this.index)))
    if (typeof verdict !== "object") return verdict
    const { index, ordinal, ruling, sha } = verdict
    if (index === this.index && ordinal === this.ordinal) return ruling
    // Each copy that an application has sent meanwhile would otherwise take as long again.
    return sha === this.sha && (ruling === "Time" || ruling === "Memory") ? "Copy" : undefined
  }
}
