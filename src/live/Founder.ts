/**
 * Keeps a node whose `peers` names only itself from founding a second cluster after it has lost its
 * folder (docs/adr/0059-first-election.md). The members of its first cluster still dial it.
 */
import { Deferred, Effect, Result } from "effect"
import * as FileSystem from "node:fs"
import * as Path from "node:path"
import * as ReplacedMark from "../node/log/ReplacedMark.ts"
import * as StorageFailure from "../node/log/StorageFailure.ts"
import { NEWEST } from "../raft/FeatureLevel.ts"
import type { NetworkError } from "../service/Network.ts"
import { Network } from "../service/Network.ts"
import type { Recovered, StorageError } from "../service/Storage.ts"
import * as TcpLink from "./tcp/TcpLink.ts"
import * as TcpNetwork from "./tcp/TcpNetwork.ts"

/** The longest delay between two attempts to dial, and some time for the handshake. */
export const LISTEN_MILLIS = TcpLink.BACK_OFF_MAX_MILLIS + 200

const ignore = (): void => {}

/** No cluster has this id, so the node admits nobody while it only listens. */
const NO_CLUSTER = {
  identity: { clusterId: "none yet", incarnation: "" },
  lineage: { start: 0, processes: [] },
  knownPeers: {
    admit: () => Effect.die("a node without a cluster has admitted a peer"),
    wentBack: () => Effect.void,
    membersCommitted: () => Effect.void
  }
}

/** Listens before the folder at `path` is created. Fails if a node dials meanwhile. */
export const listenFirst = (
  path: string,
  nodeId: string,
  options: Pick<TcpNetwork.Options, "listen" | "protection">
): Effect.Effect<void, NetworkError | StorageError> => {
  const called = Deferred.makeUnsafe<never, StorageError>()
  const network = TcpNetwork.layer({
    ...options,
    ...NO_CLUSTER,
    listen: { ...options.listen, isProvisional: true },
    identity: { ...NO_CLUSTER.identity, nodeId },
    dialledAlone: (caller) =>
      Deferred.doneUnsafe(called, Effect.fail(StorageFailure.dialled(path, nodeId, caller)))
  })
  const receiver = { received: ignore, introduced: ignore, unreachable: ignore, refused: ignore }
  return Network.use(({ run }) =>
    run(receiver, { featureLevel: NEWEST, electionTimeoutMillis: undefined })
  ).pipe(
    Effect.andThen(Effect.timeoutOption(Deferred.await(called), LISTEN_MILLIS)),
    Effect.asVoid,
    Effect.scoped,
    Effect.provide(network)
  )
}

/** Whether this process is going to found a cluster by itself. */
export const foundsAlone = ({ bootstrap, isBlank }: Recovered): boolean =>
  isBlank && bootstrap.voters.length === 1

/**
 * For a call that comes after the node has founded its cluster: `dialledAlone` marks the folder at
 * `path`, so that no supervisor starts the node from it again, and then makes `stopped` fail.
 */
export const watch = (path: string) => {
  const called = Deferred.makeUnsafe<never, StorageError>()
  const dialledAlone = (caller: string): void => {
    if (Deferred.isDoneUnsafe(called)) return
    const text = ReplacedMark.textOfCall(caller)
    const marked = Result.try(() =>
      FileSystem.writeFileSync(Path.join(path, ReplacedMark.FILE), text, { flush: true })
    )
    const error = Result.isSuccess(marked)
      ? StorageFailure.split(path, caller, ReplacedMark.FILE)
      : StorageFailure.unmarkedSplit(path, caller, marked.failure)
    Deferred.doneUnsafe(called, Effect.fail(error))
  }
  return { dialledAlone, stopped: Deferred.await(called) }
}
