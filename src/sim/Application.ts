/**
 * The interface between the simulator and the state machine that the simulated cluster replicates.
 * The cache implements it (cache/CacheApplication.ts). A program with another state machine can
 * implement it, too: the simulator then tests that state machine with the same faults and checks,
 * and with invariants of its own.
 *
 * Commands, queries and answers are bytes, and are compared byte by byte.
 */
import type { NodeStore } from "../access/replica/LocalStore.ts"
import type { StepsTo } from "../base/Steps.ts"
import type { Settings } from "../kv/store/MemoryPolicy.ts"
import type {
  Chore,
  Comparable,
  Footprint,
  Restoring,
  Shedding,
  Trials,
  Urgency
} from "../service/StateMachine.ts"
import type { Mark } from "./engine/Marks.ts"

/** The manual shows the type by this name. */
interface Store extends NodeStore {}

/** A command in the log. */
export interface Committed {
  readonly index: number
  readonly command: Uint8Array
}

/** A state machine that applies commands and answers queries. */
export interface Model {
  /**
   * Applies a command and returns its answer. Must be synchronous and deterministic, and must not
   * throw (`apply` in service/StateMachine.ts).
   */
  readonly apply: (command: Uint8Array, index: number, featureLevel?: number) => Uint8Array
  /**
   * Answers a query without changing the state. If `nowMillis` is given, the answer leaves out what
   * has expired by that time, although no command has removed it yet.
   */
  readonly read: (query: Uint8Array, nowMillis?: number) => Uint8Array
  /**
   * Returns a text that describes the whole state. Equal states must have equal texts, whatever
   * commands led to them, and different states must have different texts.
   */
  readonly digest: () => string
  /**
   * The events that the last command caused, such as published messages and expired keys, if the
   * application has any.
   */
  readonly events?: () => string
  /**
   * Receives all committed commands before the first is applied. Needed if a later command decides
   * the outcome of an earlier one (`Trial` in service/StateMachine.ts).
   */
  readonly foresee?: (commands: ReadonlyArray<Committed>) => void
}

/** The state machine of one replica. A node gets a new state machine at every start. */
export interface Machine extends Model {
  /**
   * Like `Model.apply`. For a slow command, `apply` may call `takeSteps` with the remaining work.
   * That work then produces the answer, and the return value of `apply` is ignored.
   */
  readonly apply: (
    command: Uint8Array,
    index: number,
    featureLevel?: number,
    takeSteps?: (left: StepsTo<Uint8Array>) => void
  ) => Uint8Array
  /**
   * The current state, in parts of any size from which `restore` rebuilds it. The parts are read
   * later, and must not show commands that were applied in the meantime.
   */
  readonly snapshot: (index: number, featureLevel: number) => Iterable<Uint8Array>
  /** Receives the parts of a snapshot. `done` replaces the state by that of the snapshot. */
  readonly restore: (index: number) => Restoring
  /**
   * Whether the query may meet something that has expired by `nowMillis`, but not by the log's
   * clock. Unless the read is stale, it is then repeated as a `timed` read (node/Node.ts).
   */
  readonly meetsOverdue?: (query: Uint8Array, nowMillis: number | undefined) => boolean
  /** What a command may change (`footprint` in service/StateMachine.ts). Default everything. */
  readonly footprint?: (command: Uint8Array) => Footprint | undefined
  /** The commands that wait for a verdict (`trials` in service/StateMachine.ts). */
  readonly trials?: Trials
  /** How nodes compare their replicas (service/StateMachine.ts). It needs `store`. */
  readonly comparable?: Comparable
  /** The commands that may pass earlier writes of their node. */
  readonly urgency?: Urgency
  /** What the leader may leave out of commands. */
  readonly shedding?: Shedding
  /** The keys on which alone the answer to a query depends. Undefined if they are not known. */
  readonly keysRead?: (query: Uint8Array) => ReadonlyArray<string> | undefined
  /** The keys and leases of the cache, for programs that embed a node (cluster/LeaseUsers.ts). */
  readonly store?: Store
  /**
   * Called when the node starts. `memory` holds the recovered commands up to `index`. It never
   * changes, so the state machine may keep slices of it without copying (service/StateMachine.ts).
   */
  readonly adopt?: (memory: ReadonlyArray<Uint8Array>, index: number) => void
  /**
   * The same object as `store`. If present, the simulator also checks the changes that the store
   * reports to applications (oracles/ChangesOracle.ts).
   */
  readonly cacheStore?: Store
  /** Commands that the leader proposes without a client request, for example to expire keys. */
  readonly chores?: ReadonlyArray<Chore>
}

/** A request of a client: a command that is written to the log, or a query. */
export interface Request {
  readonly kind: "write" | "read"
  readonly bytes: Uint8Array
}

/** Returns a random whole number from 0 to `arity - 1`. */
export type Draw = (arity: number) => number

/** A condition that must hold after every event. */
export interface Invariant {
  readonly name: string
  /**
   * Describes the violation; undefined if there is none. `machines` has the state machine of each
   * running node, by node id.
   */
  readonly check: (machines: ReadonlyMap<string, Machine>) => string | undefined
}

/** A state machine with everything that the simulator needs to test it. */
export interface Application {
  readonly name: string
  /**
   * Returns an empty state machine for a node that starts. `memory` has the node's memory limits,
   * if it has any.
   */
  readonly machine: (memory?: Settings) => Machine
  /**
   * Returns an empty model. After a run, the answers of the nodes are compared with those of the
   * model. A model that is written independently of `machine` also finds errors in `machine`. If
   * the machine itself is the model, only errors of replication are found.
   */
  readonly model: () => Model
  /**
   * Returns the request with the number `id`, which is unique in its run. Commands with different
   * ids should have different bytes, for example because a value contains the id. The simulator
   * then checks that no command is applied twice.
   */
  readonly request: (id: number, draw: Draw) => Request
  /** Describes the request in a few words, for reports and traces. */
  readonly describe: (request: Request) => string
  readonly describeAnswer: (answer: Uint8Array) => string
  /**
   * Whether the command was proposed without a request of a simulated client, for example by the
   * leader itself (`Machine.chores`).
   */
  readonly isOwn?: (command: Uint8Array) => boolean
  /** The noteworthy event to count for the command and its answer, if any (engine/Marks.ts). */
  readonly markOf?: (command: Uint8Array, answer: Uint8Array) => Mark | undefined
  readonly invariants?: ReadonlyArray<Invariant>
}

/** Maximum number of additional requests that `requestOf` draws to find one of the wanted kind. */
const DRAWS_LIMIT = 100

/**
 * Draws requests until one is of the wanted kind, and returns it. Returns the last one if none is.
 * `drawOf` gives the random numbers for each attempt.
 *
 * ```ts
 * const request = Application.requestOf(counter, "write", 1, (attempt) => () => attempt)
 * ```
 */
export const requestOf = (
  application: Application,
  kind: Request["kind"],
  id: number,
  drawOf: (attempt: number) => Draw
): Request => {
  let found = application.request(id, drawOf(0))
  for (let attempt = 1; found.kind !== kind && attempt <= DRAWS_LIMIT; attempt++) {
    found = application.request(id, drawOf(attempt))
  }
  return found
}
