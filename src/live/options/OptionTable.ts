/**
 * The options of a node: their names, types and defaults, and what a wrong value causes. All APIs
 * check their options by this table. A wrong value is refused only if no default could be right.
 * Rules that involve several options are in NodeOptions.ts.
 */
import type { Either } from "effect"
import * as MemoryPolicy from "../../kv/store/MemoryPolicy.js"
import * as Members from "../../node/Members.js"
import type { ReadMode } from "../../node/Node.js"
import { readModes } from "../../node/Node.js"
import * as NodeProgram from "../../node/NodeProgram.js"
import type { SyncMode } from "../../raft/Configuration.js"
import { syncModes } from "../../raft/Configuration.js"
import * as FeatureLevel from "../../raft/FeatureLevel.js"
import type { Credentials } from "../RedisClient.js"
import type { Entrance, Table } from "./OptionCheck.js"
import { group } from "./OptionCheck.js"
import * as Kinds from "./OptionKinds.js"

/** The options with their defaults, each in one spelling. Durations are milliseconds. */
export interface Checked {
  readonly id: string
  readonly data: string
  readonly peers?: ReadonlyArray<Members.Member>
  readonly join?: Join
  readonly bind?: string
  readonly sync?: SyncMode
  readonly electionTimeout: number
  readonly heartbeat: number
  readonly requestTimeout: number
  readonly reads: ReadMode
  readonly maxMemoryBytes: number
  readonly maxMemoryPolicy: MemoryPolicy.Policy
  readonly featureLevel: number
  readonly redis?: Redis
  readonly log?: (level: "debug" | "info" | "warn" | "error", message: string) => void
}

export interface Join {
  readonly at: string
  readonly listen: string
  readonly replaces?: string
  readonly credentials?: Credentials
}

export interface Redis {
  readonly port: number
  readonly host: string
  readonly password?: string
}

const REQUIRED = { isRequired: true, ifWrong: "refuse" } as const

const OF_CACHES: ReadonlyArray<Entrance> = ["open", "RaftCache.layer"]

const credentials: Table<Credentials> = {
  user: { kind: Kinds.text, default: "default", ifWrong: "default" },
  password: { kind: Kinds.password, isRequired: true, ifWrong: { use: "" } }
}

const join: Table<Join> = {
  at: { kind: Kinds.address, ...REQUIRED },
  listen: { kind: Kinds.address, ...REQUIRED },
  replaces: { kind: Kinds.text, ifWrong: "default" },
  credentials: { kind: group(credentials), ifWrong: "default" }
}

const redis: Table<Redis> = {
  port: { kind: Kinds.integer(0, Members.PORT_LIMIT), isRequired: true, ifWrong: { use: 0 } },
  host: { kind: Kinds.text, default: "127.0.0.1", ifWrong: "default" },
  password: { kind: Kinds.password, ifWrong: "refuse" }
}

const timeout = (millis: number) =>
  ({ kind: Kinds.duration, default: millis, ifWrong: "default" }) as const

export const table: Table<Checked> = {
  id: { kind: Kinds.text, ...REQUIRED },
  data: { kind: Kinds.text, ...REQUIRED },
  peers: { kind: Kinds.members, ifWrong: "refuse" },
  join: { kind: group(join), ifWrong: "refuse", only: OF_CACHES },
  bind: { kind: Kinds.address, ifWrong: "refuse" },
  // Without the option, a cluster keeps the mode in its log. A wrong value must not do that:
  // version 0.1.0 stored every wrong value there as `everysec`.
  sync: { kind: Kinds.choice(syncModes), ifWrong: { use: "always" } },
  electionTimeout: timeout(NodeProgram.defaults.electionTimeoutMillis),
  heartbeat: timeout(NodeProgram.defaults.heartbeatMillis),
  requestTimeout: timeout(NodeProgram.defaults.requestTimeoutMillis),
  reads: { kind: Kinds.choice(readModes), default: "linearizable", ifWrong: "default" },
  maxMemoryBytes: {
    kind: Kinds.bytes,
    default: MemoryPolicy.defaults.limitBytes,
    ifWrong: "refuse",
    only: OF_CACHES
  },
  maxMemoryPolicy: {
    kind: Kinds.choice(MemoryPolicy.policies),
    default: MemoryPolicy.defaults.policy,
    ifWrong: "default",
    only: OF_CACHES
  },
  // The default would raise the level, and that cannot be undone.
  featureLevel: {
    kind: Kinds.integer(FeatureLevel.FIRST, FeatureLevel.NEWEST),
    default: FeatureLevel.NEWEST,
    ifWrong: "refuse"
  },
  redis: { kind: group(redis), ifWrong: "default", only: ["open"] },
  log: { kind: Kinds.callback(), ifWrong: "default", only: ["open"] }
}

export interface Outcome {
  /** The left side is an error message. */
  readonly options: Either.Either<Checked, string>
  readonly warnings: ReadonlyArray<string>
}

/** Checks the options that were passed to `entrance`. */
export const check = (given: unknown, entrance: Entrance): Outcome => {
  const warnings: Array<string> = []
  const warn = (message: string): void => void warnings.push(message)
  return { options: group(table).parse(given, { entrance, name: "", warn }), warnings }
}
