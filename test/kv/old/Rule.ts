/** The form of the rules that OldEntries.test.ts checks, and the tools that they share. */
import type { Key } from "../../../src/contract/Key.ts"
import { claimOf } from "../../../src/contract/LeaseNames.ts"
import { PREFIX } from "../../../src/contract/TagKeys.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"
import type { Shown } from "../types/Replica.ts"

export class Replica extends ScriptReplica {
  constructor(featureLevel: number, limits: Partial<Limits.Limits> = {}) {
    super(new Store({ ...Limits.standard, ...limits }))
    this.featureLevel = featureLevel
  }

  /** Applies each request as an entry, and returns the last reply. */
  run(...lines: ReadonlyArray<string>): Shown {
    return lines.map((line) => this.send(...line.split(" "))).at(-1)!
  }

  multi(...lines: ReadonlyArray<string>): Shown {
    return this.exec(...lines.map((line) => line.split(" ")))
  }

  leaveRoom(bytes: number): void {
    this.apply({ _tag: "Memory", limitBytes: this.store.usedBytes + bytes, evicted: [] })
  }

  /** Claims the key `k`, and returns the token. */
  claim(number: number): number {
    return this.apply({ ...TAKE, number }) as number
  }
}

export const KEY = "k" as Key
export const TAG = `${PREFIX}a` as Key
export const SECRET = "s".repeat(16)
export const LONG = "x".repeat(1_000)
export const LOOP = "for i = 1, 1e5 do end"
export const SETTINGS = { workBytes: 100_000, rights: new Uint8Array() }
const LEASE = { process: 1, node: "n1", number: 1, ttlMillis: 1, permits: 2, name: claimOf(KEY) }
export const TAKE = { _tag: "TakeLease", mode: "IfFree", ...LEASE } as const
export const FILL = {
  _tag: "Fill",
  key: KEY,
  ttlMillis: 9,
  tags: [TAG],
  value: Uint8Array.of(1)
} as const

export const names = (count: number, prefix = "f", suffix = ""): string =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}${suffix}`).join(" ")

/** Limits under which nearly every write with a cost is a large one. */
export const NO_COPY = { copied: { one: 10, others: 10 } }

export interface Rule {
  /** The last level with the old behaviour, and the first level with the new one. */
  readonly levels: readonly [number, number]
  readonly limits?: Partial<Limits.Limits>
  readonly run: (replica: Replica) => unknown
  /** What `run` returns at these levels. */
  readonly results: readonly [unknown, unknown]
}
