/** What the examples of `raftcache/promise` use of an application. */
import type { MachineDefinition, Options, RaftCache, Schema } from "raftcache/promise"
import type { Cluster } from "raftcache/promise/testing"

export declare const cache: RaftCache
export declare const options: Options
export declare const logger: Record<"debug" | "info" | "warn" | "error", (text: string) => void>
export declare const users: Map<string, Uint8Array>
export declare const client: string
export declare const render: () => Promise<string>
export declare const writeReport: (
  options: { readonly token: number; readonly signal: AbortSignal }
) => Promise<void>
export declare const Counter: MachineDefinition<number, { add: number }, number, number>
export declare const cluster: Cluster
export declare const placeOrder: (url: string) => Promise<void>
export declare const isAllowed: (cache: RaftCache, name: string) => Promise<boolean>
export declare const assert: {
  readonly equal: <A>(actual: A, expected: A) => void
  readonly rejects: (promise: Promise<unknown>, error: object) => Promise<void>
}

/** Like the library Zod. */
export declare const z: {
  readonly string: () => Schema<string>
  readonly object: <A>(fields: { readonly [Name in keyof A]: Schema<A[Name]> }) => Schema<A>
}
