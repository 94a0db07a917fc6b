/** What the examples of `raftcache/effect4` use of an application. */
import type { Effect, Layer } from "effect"
import { Data } from "effect"
import type { RaftCache, StateMachine } from "raftcache/effect4"

type Program<A, E = RaftCache.WriteError> = Effect.Effect<A, E, RaftCache.RaftCache>

export declare const CacheLive: Layer.Layer<RaftCache.RaftCache, RaftCache.StartError>
export declare const HttpLive: Layer.Layer<never, never, RaftCache.RaftCache>
export declare const cache: RaftCache.Service
export declare const users: RaftCache.Collection<{ readonly name: string }>
export declare const program: Program<void>
export declare const id: string
export declare const report: string
export declare const render: Effect.Effect<string>
export declare const write: (report: string, token: number) => Effect.Effect<void>
export declare const sendReminders: Effect.Effect<void>
export declare const placeOrder: (id: string) => Program<void>
export declare const hasOrder: (id: string) => Program<boolean>
export declare const isAllowed: (name: string) => Program<boolean>
export declare const WorkerLive: Layer.Layer<never, never, RaftCache.RaftCache>
export declare const Counter: StateMachine.StateMachine<"counter", number, { add: number }, number>

export class SoldOut extends Data.TaggedError("SoldOut") {}
