/**
 * The blocking requests that wait at this node (docs/adr/0034-waiters.md). The log knows nothing of
 * them. When a key has something for a waiter, the node proposes the waiter's command, its *pop*,
 * as an ordinary write. If another command was quicker, the pop returns nil and the waiter keeps
 * its place. A waiter that only reads is answered from this node's store.
 *
 * A waiter has at most one pop in flight and never ends before it knows that pop's outcome. So an
 * item that was taken is returned to its waiter, or the waiter is told that the outcome is unknown.
 */
import type { Scope } from "effect"
import { Clock, Duration, Effect, FiberSet, Scheduler } from "effect"
import type { AfterIo } from "../../base/ReadSlices.ts"
import type { Words } from "../../contract/Command.ts"
import * as Command from "../../contract/Command.ts"
import * as Key from "../../contract/Key.ts"
import type { KeyPositions } from "../../contract/KeyPositions.ts"
import { withoutKeys } from "../../contract/KeyPositions.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { DataCommand } from "../../kv/commands/DataCommand.ts"
import { access } from "../../kv/commands/DataCommand.ts"
import type { Wait } from "../../kv/commands/Wait.ts"
import type { Database } from "../../kv/store/Database.ts"
import type { Observer } from "../../kv/store/Events.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { Node, Refused, WriteOutcome } from "../../node/Node.ts"
import { Sender } from "../../node/requests/Sender.ts"
import * as Background from "../../service/Background.ts"
import { monotonicMillis } from "../../service/MonotonicTime.ts"
import * as StoreReads from "../replica/StoreReads.ts"
import type { Place, Queue } from "./WaitQueues.ts"
import { WaitQueues } from "./WaitQueues.ts"

/** Maximum number of keys of all waiters together. Further waiters are refused. */
export const TOTAL_KEYS_LIMIT = 250_000

/** Maximum number of keys of waiters that one step looks at, apart from those of the last one. */
export const STEP_KEYS = 512

/** While anyone waits, the node checks this often that it still follows a leader. */
export const CHECK_MILLIS = 1_000

/**
 * How long a waiter outlasts its timeout for a last read, as during an election. BullMQ drops a
 * connection that has not answered one second after the timeout.
 */
export const LAST_READ_MILLIS = 500

export interface Request {
  readonly command: KeyPositions & Pick<DataCommand, "waits">
  readonly words: Words
  readonly wait: Wait
  /** Default: 0. */
  readonly database?: number
  /** The command, encoded for the log. Undefined if it only reads. */
  readonly pop: Uint8Array | undefined
}

/** The request has taken nothing, and waits no longer. */
interface Nothing {
  readonly _tag: "Nothing"
}

/** The caller must run the read `words` now, before its callback returns. */
interface Ready {
  readonly _tag: "Ready"
  readonly words: Words
}

export type Outcome = WriteOutcome | Nothing | Ready

/** `busyMillis` is how long the pop or the first read that ended the wait has taken, if one did. */
export type Answer = (outcome: Outcome, busyMillis: number) => void

type Cancel = () => void

interface Waiter extends Request {
  words: Words
  wait: Wait
  readonly answer: Answer
  /** Counts the waiters of this node, from 1. */
  readonly arrival: number
  /** Whether it may still have to be refused for what its keys held when it arrived. */
  isNew: boolean
  /** When its pop or its first read began; undefined if neither is in flight. */
  busySinceMillis: number | undefined
  /** How it ends if its pop or its first read finds nothing. Undefined if it then waits on. */
  ending: Nothing | Refused | undefined
  cancelTimer: Cancel | undefined
}

export interface Dependencies {
  readonly node: Pick<Node["Service"], "read" | "status" | "write">
  readonly store: Store
  /** The time of a monotonic clock. */
  readonly nowMillis: () => number
  readonly after: (millis: number, work: () => void) => Cancel
  /** Runs `work` after the current task. */
  readonly soon: (work: () => void) => void
  readonly afterIo: AfterIo
}

const NOTHING: Nothing = { _tag: "Nothing" }
const STOPPING: Refused = { _tag: "Refused", reason: "Stopping" }
const NO_LEADER: Refused = { _tag: "Refused", reason: "NoLeader" }
const OVERLOADED: Refused = { _tag: "Refused", reason: "Overloaded" }

const isNil = ([kind]: Uint8Array): boolean =>
  kind === EncodedReply.nil[0] || kind === EncodedReply.nilArray[0]

/** Whether the answer is an error that says that a key is not what the command needs. */
const isAboutKey = (answer: Uint8Array): boolean =>
  KEY_ERRORS.some((start) => start.every((byte, at) => answer[at] === byte))

const KEY_ERRORS = ["WRONGTYPE ", "NOGROUP "].map(EncodedReply.error)

/** Waiters in different databases stand in different queues of the same key. */
const placeOf = ({ database = 0, wait: { keys, queue } }: Waiter): Place => ({
  keys,
  queue: `${database} ${queue}`
})

export class Waiters {
  readonly #deps: Dependencies
  readonly #all = new Set<Waiter>()
  readonly #queues = new WaitQueues<Waiter>()
  /** In overload, a few pops at a time pass the writes of busy connections. */
  readonly #sender = new Sender("Internal")
  #keyCount = 0
  #arrivals = 0
  /** The waiters up to this arrival have seen all that was acknowledged before they arrived. */
  #confirmed = 0
  /** The changed queues that are still to be examined. */
  #examining: Iterator<Queue<Waiter>> | undefined
  #isScheduled = false
  #isChecking = false
  #isClosed = false
  #mayPop = true
  #lastPopEndMillis = -Infinity

  /** Observes the store only while anyone waits. */
  readonly #observer: Observer = {
    touched: (key) => this.#queues.changed(key),
    cleared: () => {
      this.#queues.allChanged()
      this.#schedule()
    },
    applied: () => this.#schedule()
  }

  constructor(deps: Dependencies) {
    this.#deps = deps
  }

  get size(): number {
    return this.#all.size
  }

  /**
   * Calls `answer` exactly once, perhaps before it returns. The returned function ends the wait at
   * once, or as soon as the outcome of a pop or first read in flight is known.
   */
  add(request: Request, answer: Answer): () => void {
    const { after, store } = this.#deps
    const { keys, runsAtOnce, timeoutMillis } = request.wait
    if (this.#isClosed || this.#keyCount + keys.length > TOTAL_KEYS_LIMIT) {
      answer(this.#isClosed ? STOPPING : OVERLOADED, 0)
      return () => {}
    }
    const waiter: Waiter = {
      ...request,
      answer,
      arrival: ++this.#arrivals,
      isNew: true,
      busySinceMillis: undefined,
      ending: undefined,
      cancelTimer: undefined
    }
    this.#all.add(waiter)
    this.#keyCount += keys.length
    store.observers.add(this.#observer)
    this.#checkLater()
    if (timeoutMillis < Infinity) {
      waiter.cancelTimer = after(timeoutMillis, () => this.#timeOut(waiter))
    }
    if (waiter.pop === undefined) this.#readFirst(waiter)
    else {
      const queues = this.#queues.join(waiter, placeOf(waiter))
      const isRefused = !store.isChanging && this.#hasOtherType(waiter)
      if (runsAtOnce === true || isRefused) this.#serve(waiter)
      else if (store.isChanging) this.#examineAgain(waiter)
      else for (const queue of queues) this.#examine(queue)
      if (waiter.busySinceMillis === undefined) this.#checkTypes(waiter)
    }
    return () => this.#end(waiter, NOTHING)
  }

  /** Proposes no more pops, so their waiters wait until `close`. */
  stopPops(): void {
    this.#mayPop = false
  }

  /** Whether a pop is in flight, or has ended in the last `recentMillis`. */
  hasPopped(recentMillis: number): boolean {
    return this.#deps.nowMillis() - this.#lastPopEndMillis < recentMillis ||
      [...this.#all].some(({ busySinceMillis, pop }) => pop && busySinceMillis !== undefined)
  }

  /** Ends all waits, and refuses new ones. */
  close(): void {
    this.#isClosed = true
    this.#endAll(STOPPING)
  }

  #schedule(later = this.#deps.soon): void {
    if (this.#isScheduled || (this.#examining === undefined && !this.#queues.hasChanges)) return
    this.#isScheduled = true
    later(() => this.#step())
  }

  #step(): void {
    // An entry that is partly applied schedules the next step when it is complete.
    const { isChanging } = this.#deps.store
    for (let keyCount = 0; !isChanging && keyCount < STEP_KEYS;) {
      const next = (this.#examining ??= this.#queues.takeChanged()).next()
      if (next.done === true) {
        this.#examining = undefined
        break
      }
      keyCount += this.#examine(next.value)
    }
    this.#isScheduled = false
    if (!isChanging) this.#schedule(this.#deps.afterIo)
  }

  /**
   * Serves as many of the oldest waiters as there are items for. Those whose pops are in flight
   * count among them, and have the queue examined again. Returns the number of keys looked at.
   */
  #examine({ key, waiters }: Queue<Waiter>): number {
    const [oldest] = waiters
    let spare = oldest?.wait.available(this.#databaseOf(oldest), key) ?? 0
    let keyCount = 1
    for (const waiter of waiters) {
      if (spare <= 0 || keyCount > STEP_KEYS) break
      if (spare < Infinity) spare -= waiter.wait.takes
      keyCount += waiter.wait.keys.length
      if (waiter.busySinceMillis === undefined) this.#serve(waiter)
    }
    return keyCount
  }

  #examineAgain({ wait }: Waiter): void {
    for (const key of wait.keys) this.#queues.changed(key)
    this.#schedule()
  }

  #databaseOf({ database = 0 }: Waiter): Database {
    return this.#deps.store.database(database)
  }

  #hasAny(waiter: Waiter): boolean {
    const { available, keys } = waiter.wait
    return keys.some((key) => available(this.#databaseOf(waiter), key) > 0)
  }

  #isOfOtherType(waiter: Waiter, key: Key.Key): boolean {
    const { typeCode } = waiter.wait
    return typeCode !== undefined &&
      (this.#databaseOf(waiter).find(key)?.type.code ?? typeCode) !== typeCode
  }

  #hasOtherType(waiter: Waiter): boolean {
    return waiter.wait.keys.some((key) => this.#isOfOtherType(waiter, key))
  }

  /** The request without the keys that have got another type while it waited, if there are any. */
  #narrowed(waiter: Waiter): Words | undefined {
    if (waiter.isNew || !this.#hasOtherType(waiter)) return undefined
    const { command, words } = waiter
    return withoutKeys(command, words, (word) => this.#isOfOtherType(waiter, Key.fromBytes(word)))
  }

  #serve(waiter: Waiter): void {
    const { node, nowMillis } = this.#deps
    const words = this.#narrowed(waiter)
    if (waiter.pop === undefined) {
      return this.#finish(waiter, { _tag: "Ready", words: words ?? waiter.words })
    }
    if (!this.#mayPop) return
    waiter.busySinceMillis = nowMillis()
    const pop = words && Command.inDatabase(Command.encodeCall(words), waiter.database)
    const popped = (given: WriteOutcome): void => {
      this.#lastPopEndMillis = nowMillis()
      const outcome = this.#endOf(waiter, given)
      if (outcome !== undefined) return this.#finish(waiter, outcome)
      this.#examineAgain(waiter)
      this.#waitOn(waiter)
    }
    node.write(pop ?? waiter.pop, popped, undefined, this.#sender)
  }

  /** How the outcome of a pop ends the wait; undefined if it does not. */
  #endOf(waiter: Waiter, outcome: WriteOutcome): WriteOutcome | undefined {
    if (outcome._tag !== "Done") return outcome
    if (isNil(outcome.answer)) return undefined
    if (waiter.isNew || !isAboutKey(outcome.answer)) return outcome
    // A key has got another type while the pop was in flight.
    if (this.#hasOtherType(waiter)) return undefined
    const error = waiter.wait.errorIn?.(this.#databaseOf(waiter))
    return error === undefined ? outcome : { ...outcome, answer: EncodedReply.error(error) }
  }

  /** This node may lag, so only after a linearizable read does it know the types of the keys. */
  #checkTypes(waiter: Waiter): void {
    this.#deps.node.read((outcome) => {
      if (!this.#all.has(waiter) || waiter.busySinceMillis !== undefined || !waiter.isNew) return
      if (outcome._tag === "Refused") this.#finish(waiter, outcome)
      else if (this.#hasOtherType(waiter)) this.#serve(waiter)
      else waiter.isNew = false
    })
  }

  /** A read must not miss what was acknowledged before it arrived, nor take that for new. */
  #readFirst(waiter: Waiter): void {
    const { node, nowMillis } = this.#deps
    const store = this.#databaseOf(waiter)
    const { command: positions, words } = waiter
    waiter.busySinceMillis = nowMillis()
    const read = { positions, words, mode: "linearizable", run: () => {} } as const
    StoreReads.command(node, store, read, (outcome) => {
      if (outcome._tag !== "Answered") return this.#finish(waiter, outcome as Refused)
      for (const key of waiter.wait.keys) access({ store }, key)
      waiter.words = waiter.wait.pinned?.(store) ?? waiter.words
      waiter.wait = waiter.command.waits?.(waiter.words) ?? waiter.wait
      if (this.#hasAny(waiter) || this.#hasOtherType(waiter)) return this.#serve(waiter)
      this.#queues.join(waiter, placeOf(waiter))
      this.#waitOn(waiter)
    })
  }

  #waitOn(waiter: Waiter): void {
    waiter.isNew = false
    if (waiter.ending !== undefined) this.#finish(waiter, waiter.ending)
    else waiter.busySinceMillis = undefined
  }

  /** This node may lag, so the waiter looks once more, after a linearizable read. */
  #timeOut(waiter: Waiter): void {
    waiter.ending ??= NOTHING
    if (waiter.busySinceMillis !== undefined) return
    const { after, node, store } = this.#deps
    waiter.cancelTimer = after(LAST_READ_MILLIS, () => {
      const isSure = waiter.arrival <= this.#confirmed && !store.isChanging && !this.#hasAny(waiter)
      if (isSure) this.#end(waiter, NOTHING)
    })
    node.read((outcome) => {
      if (!this.#all.has(waiter) || waiter.busySinceMillis !== undefined) return
      if (outcome._tag === "Refused") this.#finish(waiter, outcome)
      else if (this.#hasAny(waiter)) this.#serve(waiter)
      else this.#finish(waiter, NOTHING)
    })
  }

  /** A node that is cut off learns of no items. Its waiters must go to another node. */
  #checkLater(): void {
    if (this.#isChecking || this.size === 0) return
    this.#isChecking = true
    this.#deps.after(CHECK_MILLIS, () => {
      const arrivals = this.#arrivals
      this.#isChecking = this.size > 0
      if (!this.#isChecking) return
      this.#deps.node.read((outcome) => {
        if (outcome._tag === "Readable") this.#confirmed = arrivals
        else if (outcome.reason !== "Overloaded") this.#endAll(outcome, arrivals)
        // Without a leader, other reads can keep the queue full for ever.
        else if (this.#deps.node.status().leader === undefined) this.#endAll(NO_LEADER, arrivals)
        this.#isChecking = false
        this.#checkLater()
      })
    })
  }

  #endAll(refused: Refused, upToArrival = Infinity): void {
    for (const waiter of this.#all) if (waiter.arrival <= upToArrival) this.#end(waiter, refused)
  }

  #end(waiter: Waiter, ending: Nothing | Refused): void {
    if (waiter.busySinceMillis === undefined) this.#finish(waiter, ending)
    else waiter.ending = ending
  }

  #finish(waiter: Waiter, outcome: Outcome): void {
    if (!this.#all.delete(waiter)) return
    const { nowMillis, store } = this.#deps
    const { answer, busySinceMillis, cancelTimer, wait } = waiter
    cancelTimer?.()
    this.#keyCount -= wait.keys.length
    this.#queues.leave(waiter, placeOf(waiter))
    // What it has not taken is there for the next waiter.
    this.#examineAgain(waiter)
    if (this.size === 0) store.observers.delete(this.#observer)
    answer(outcome, busySinceMillis === undefined ? 0 : nowMillis() - busySinceMillis)
  }
}

/**
 * Runs waiters on Effect's clock and scheduler. All waits end when the scope closes. `afterIo` is
 * by default a background task of the scheduler.
 */
export const make = (
  node: Dependencies["node"],
  store: Store,
  afterIo?: AfterIo
): Effect.Effect<Waiters, never, Scope.Scope> =>
  Effect.gen(function*() {
    const clock = yield* Clock.Clock
    const dispatcher = (yield* Scheduler.Scheduler).makeDispatcher()
    const fork = yield* FiberSet.makeRuntime()
    const waiters = new Waiters({
      node,
      store,
      nowMillis: () => monotonicMillis(clock),
      after: (millis, work) => {
        const fiber = fork(Effect.delay(Effect.sync(work), Duration.millis(millis)))
        return () => fiber.interruptUnsafe()
      },
      soon: (work) => dispatcher.scheduleTask(work, 0),
      afterIo: afterIo ?? ((work) => dispatcher.scheduleTask(work, Background.PRIORITY))
    })
    yield* Effect.addFinalizer(() => Effect.sync(() => waiters.close()))
    return waiters
  })
