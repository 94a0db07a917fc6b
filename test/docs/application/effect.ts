/** What the examples of `raftcache` use of an application. */
import { Data, type Effect, type Layer, Schema } from "effect"
import type { RaftCache } from "raftcache"
import { StateMachine } from "raftcache"
import type { Action, Event, Message, State } from "raftcache/raft"
import type { Application, LinearizabilitySearch } from "raftcache/sim"

type Program<A, E = RaftCache.WriteError> = Effect.Effect<A, E, RaftCache.RaftCache>

export declare const CacheLive: Layer.Layer<RaftCache.Services, RaftCache.StartError>
export declare const HttpLive: Layer.Layer<never, never, RaftCache.RaftCache>
export declare const cache: RaftCache.Service
export declare const users: RaftCache.Collection<{ readonly name: string }>
export declare const program: Program<void>
export declare const id: string
export declare const client: string
export declare const report: string
export declare const render: Effect.Effect<string>
export declare const write: (report: string, token: number) => Effect.Effect<void>
export declare const sendReminders: Effect.Effect<void>
export declare const signIn: (name: string) => Program<void>
export declare const isSignedIn: (name: string) => Program<boolean>
export declare const isAllowed: (name: string) => Program<boolean>
export declare const orders: ReadonlyArray<string>
export declare const placeOrder: (id: string) => Program<void>
export declare const hasOrder: (id: string) => Program<boolean>
export declare const allOrders: Program<ReadonlyArray<string>>

export declare const state: State.State
export declare const send: (to: string, message: Message.Message) => void
export declare const action: Action.Action
export declare const config: State.Config
export declare const tickMillis: number
/** Gives an event to the core, and carries out the actions that it returns. */
export declare const dispatch: (event: Event.Event) => void

export declare const operations: ReadonlyArray<LinearizabilitySearch.Operation<"increment", number>>
export declare const specification: LinearizabilitySearch.Specification<"increment", number>
export declare const counter: Application.Application

export declare const WorkerLive: Layer.Layer<never, never, RaftCache.RaftCache>

export class SoldOut extends Data.TaggedError("SoldOut") {}

export class Insufficient extends Data.TaggedError("Insufficient")<{ readonly balance: number }> {}

export const Bank = StateMachine.make({
  name: "bank",
  command: Schema.Struct({ from: Schema.String, to: Schema.String, amount: Schema.Int }),
  initial: { ann: 100, bob: 200 } as Readonly<Record<string, number>>,
  apply: (accounts) => [accounts, "refused"],
  part: Schema.Record(Schema.String, Schema.Int),
  snapshot: (accounts) => [accounts],
  restore: ([accounts = {}]) => accounts
})
export declare const total: (accounts: Readonly<Record<string, number>>) => number

export const Counter = StateMachine.make({
  name: "counter",
  command: Schema.Struct({ add: Schema.Int }),
  initial: 0,
  apply: (count, { add }) => [count + add, count + add],
  part: Schema.Int,
  snapshot: (count) => [count],
  restore: ([count = 0]) => count
})
