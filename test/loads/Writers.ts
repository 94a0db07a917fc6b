/**
 * The clients of a load. Those of `connect` run its code. The others enter at `Node.write`, as the
 * Redis server does.
 */
import { Clock, Deferred, Effect } from "effect"
import * as LeaseKeeper from "../../src/cache/locks/LeaseKeeper.ts"
import * as Client from "../../src/connect/client/Client.ts"
import * as Command from "../../src/contract/Command.ts"
import * as LeaseNames from "../../src/contract/LeaseNames.ts"
import { Sender } from "../../src/node/requests/Sender.ts"
import { REQUEST_TIMEOUT_MILLIS } from "../../src/service/RequestRules.ts"
import { range } from "../../src/sim/faults/SwarmFamily.ts"
import type { LoadCluster } from "./LoadCluster.ts"

export const [KB, MB] = [1e3, 1e6]
export const VALUE_BYTES = 100 * KB
export const LIGHT_BYTES = 100

/** The shortest TTL that the manual recommends for overload. */
const LEASE_MILLIS = 10_000

export interface Call {
  readonly at: number
  /** The tag of the outcome. */
  tag?: string
  took: number
  index?: number | undefined
}

export const isDone = ({ tag }: Call): boolean => tag === "Done"

type Answer = (outcome: { readonly _tag: string; readonly index?: number }) => void
export type Writer = (command: Uint8Array, answer: Answer) => void

export const connection = (): Sender => new Sender("Redis")

/** Without a sender, each write has a connection of its own. */
export const writerAt =
  (it: LoadCluster, nth: number, sender?: Sender): Writer => (command, answer) =>
    it.node(nth).write(command, answer, undefined, sender ?? connection())

export const setOf = (bytes: number, key = "key"): Uint8Array =>
  Command.encodeCall([...Command.words("set", key), new Uint8Array(bytes).fill(118)])

export const record = (
  it: LoadCluster,
  send: (answer: Answer) => void,
  then?: (call: Call) => void
): Call => {
  const call: Call = { at: it.now, took: Infinity }
  send(it.awaited(({ _tag: tag, index }) => {
    Object.assign(call, { tag, index, took: it.now - call.at })
    then?.(call)
  }))
  return call
}

export interface Pace {
  readonly perSecond: number
  readonly from?: number
  readonly to: number
  readonly bytes?: number
  /** The number of different keys, which decides the size of snapshots. */
  readonly keys?: number
  /** They take turns. Default: one for each node. */
  readonly writers?: ReadonlyArray<Writer>
}

/** Writes without waiting for replies. */
export const paced = (it: LoadCluster, pace: Pace): Array<Call> => {
  const { bytes = VALUE_BYTES, from = 0, keys = 1, perSecond, to } = pace
  const { writers = it.members.map((_, nth) => writerAt(it, nth)) } = pace
  const commands = range(keys).map((key) => setOf(bytes, `key${key}`))
  const calls: Array<Call> = []
  it.every(perSecond, from, to, (nth) => {
    calls.push(
      record(it, (answer) => writers[nth % writers.length]!(commands[nth % keys]!, answer))
    )
  })
  return calls
}

/**
 * Starts `counts[n]` writers at node n, which wait for each reply. If `to` is 0, each writes only
 * once.
 */
export const waiting = (it: LoadCluster, counts: Array<number>, to: number, sender?: Sender) => {
  const [calls, command] = [[] as Array<Call>, setOf(VALUE_BYTES)]
  const write = (nth: number): void => {
    const again = (call: Call) => {
      if (it.now < to) it.after(isDone(call) ? 0.0002 : 0.1, () => write(nth))
    }
    calls.push(record(it, (answer) => writerAt(it, nth, sender)(command, answer), again))
  }
  it.after(0.001, () => counts.forEach((count, nth) => range(count).forEach(() => write(nth))))
  return calls
}

/** Gives up each attempt after a second. If it `closes`, it then ends its connection. */
export const impatient =
  (it: LoadCluster, nth: number, attempts: number, closes = false): Writer => (command, answer) => {
    const sender = connection()
    let isOver = false
    const end: Answer = (outcome) => {
      if (isOver) return
      isOver = true
      if (closes) sender.end()
      if (outcome._tag === "Done" || attempts === 1) return answer(outcome)
      const retry = impatient(it, nth, attempts - 1, closes)
      it.after(0.05 + it.random() / 10, () => retry(command, answer))
    }
    writerAt(it, nth, sender)(command, end)
    it.after(1, () => end({ _tag: "UnknownOutcome" }))
  }

export const connect = (it: LoadCluster, first: number, holdsLease = false) => {
  const client = { write: undefined as never as Writer, hasLease: false }
  it.startClient(
    first,
    Effect.gen(function*() {
      const { access } = yield* Client.make({ requestTimeoutMillis: REQUEST_TIMEOUT_MILLIS })
      client.write = (command, answer) => access.write(command, answer)
      if (!holdsLease) return
      const keeper = yield* LeaseKeeper.make(access, undefined, yield* Clock.Clock)
      const name = LeaseNames.nameOf("lock")
      const lease = keeper.take({ name, permits: 1, ttlMillis: LEASE_MILLIS, mode: "Wait" })
      client.hasLease = yield* Effect.isSuccess(Deferred.await(lease.granted))
      yield* Deferred.await(lease.lost)
      client.hasLease = false
    })
  )
  return client
}
