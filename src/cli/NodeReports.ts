/**
 * The messages that `raftcache --id ...` logs when the node starts, when it can serve requests, and
 * when it stops.
 */
import { Effect, Queue } from "effect"
import * as Path from "node:path"
import type * as RaftCache from "../cache/RaftCache.ts"
import * as FolderReader from "../live/FolderReader.ts"
import * as MachineMemory from "../live/memory/MachineMemory.ts"
import type * as NodeOptions from "../live/NodeOptions.ts"
import { VERSION } from "../live/Version.ts"
import * as DataFolder from "../node/log/DataFolder.ts"
import type { Node, ReadOutcome } from "../node/Node.ts"
import type { ReloadRequests } from "../redis/server/Reload.ts"
import * as Members from "../service/Members.ts"

export const starting = (
  { data }: Pick<RaftCache.Options, "data">,
  { bind, self }: Pick<NodeOptions.Valid, "bind" | "self">,
  { bytes, source }: MachineMemory.MachineMemory
): Effect.Effect<void> =>
  Effect.gen(function*() {
    const folder = (yield* FolderReader.holds(data, DataFolder.FILE)) ? "existing" : "new"
    const [address, listen] = [Members.formatAddress(self), Members.formatAddress(bind)]
    yield* Effect.logInfo(
      `raftcache ${VERSION} starts with the ${folder} data folder ${Path.resolve(data)}. Other ` +
        `nodes reach it at ${address}` + (listen === address ? "" : `, and it listens on ${listen}`)
    )
    const otherwise = source === MachineMemory.OPTION ? "" : ". --machine-memory overrules that"
    const mebibytes = Math.floor(bytes / 2 ** 20)
    yield* Effect.logInfo(
      `this node has ${mebibytes} MiB of memory, according to ${source}${otherwise}`
    )
  })

/**
 * Delay before a refused read is repeated. A short delay causes no busy loop: a node without a
 * leader waits some seconds before it refuses a read.
 */
const RETRY_MILLIS = 100

/** Completes when the node has served a linearizable read. */
export const caughtUp = (node: Node["Service"]): Effect.Effect<void> =>
  Effect.gen(function*() {
    const read = Effect.callback<ReadOutcome>((resume) =>
      node.read((outcome) => resume(Effect.succeed(outcome)))
    )
    while ((yield* read)._tag !== "Readable") yield* Effect.sleep(RETRY_MILLIS)
  })

/**
 * Logs two lines. The first says that Redis clients can connect to `url`. This line must not depend
 * on other nodes, because scripts wait for it before they start the next node. The second says that
 * the node can serve all requests. It is logged after a successful linearizable read, which proves
 * that a majority follows a leader and that this node is up to date.
 */
export const serving = (node: Node["Service"], url: string): Effect.Effect<void> =>
  Effect.gen(function*() {
    yield* Effect.logInfo(`ready for Redis clients at ${url}`)
    yield* caughtUp(node)
    yield* Effect.logInfo(`this node serves requests: the leader is ${node.status().leader}`)
  })

/**
 * Takes SIGHUP as a request to reload, for the rest of the process: without a listener, the signal
 * would end a node that starts or stops.
 */
export const hangUps: Effect.Effect<ReloadRequests["Service"]> = Effect.map(
  Queue.dropping<void>(1),
  (signals) => {
    process.on("SIGHUP", () => void Queue.offerUnsafe(signals, undefined))
    const log = Effect.logInfo(
      "received SIGHUP: reloading the users file and TLS certificates, if any"
    )
    return { next: Effect.andThen(Queue.take(signals), log) }
  }
)

/**
 * Runs a node until it fails or a signal stops it. On a signal, logs one line before the shutdown
 * and one after it.
 */
export const untilStopped = <A, E, R>(run: Effect.Effect<A, E, R>) =>
  Effect.suspend(() => {
    let received = "a signal"
    const remember = (signal: string): void => void (received = signal)
    // Prepend the listener, so that it runs before the one that interrupts the program.
    for (const signal of ["SIGINT", "SIGTERM"] as const) {
      process.prependOnceListener(signal, remember)
    }
    return run.pipe(
      Effect.onInterrupt(() => Effect.logInfo(`received ${received}: shutting down`)),
      Effect.scoped,
      Effect.onInterrupt(() => Effect.logInfo("shutdown complete: this node has stopped"))
    )
  })
