/**
 * The storage and the network of a node in production: a data folder, and connections to its peers
 * over TCP.
 */
import { Effect, Layer } from "effect"
import * as Path from "node:path"
import * as DiskThread from "../../live/DiskThread.ts"
import * as FolderReader from "../../live/FolderReader.ts"
import * as Founder from "../../live/Founder.ts"
import * as JoinCluster from "../../live/JoinCluster.ts"
import * as HeapLimit from "../../live/memory/HeapLimit.ts"
import * as NearbyData from "../../live/NearbyData.ts"
import * as NodeDisk from "../../live/NodeDisk.ts"
import * as NodeOptions from "../../live/NodeOptions.ts"
import type { RedisClientError } from "../../live/RedisClient.ts"
import * as ClusterSecret from "../../live/tcp/ClusterSecret.ts"
import * as TcpNetwork from "../../live/tcp/TcpNetwork.ts"
import * as TcpProbe from "../../live/tcp/TcpProbe.ts"
import * as DataFolder from "../../node/log/DataFolder.ts"
import type * as WriteAheadLog from "../../node/log/WriteAheadLog.ts"
import * as EffectiveConfiguration from "../../raft/membership/EffectiveConfiguration.ts"
import type { Endpoints } from "../../service/Endpoints.ts"
import * as Members from "../../service/Members.ts"
import type { Network } from "../../service/Network.ts"
import { NetworkError } from "../../service/Network.ts"
import type { StorageError } from "../../service/Storage.ts"
import { Storage } from "../../service/Storage.ts"

/**
 * Hooks for tests and demonstrations: `gate` cuts the node off from its peers, `storage` replaces
 * the write-ahead log in the data folder.
 */
export interface World {
  readonly gate?: TcpNetwork.Gate
  readonly storage?: (options: WriteAheadLog.Options) => Layer.Layer<Storage, StorageError>
  /** @internal The flag `--request-timeout`, which is no option of an embedded node. */
  readonly shortTimeoutMillis?: number
  /** @internal For `raftcache dev`, whose single node does not check for another cluster. */
  readonly foundsAtOnce?: true
}

const protectionOf = ({ options: { clusterTls, secret } }: NodeOptions.Valid) =>
  secret && ClusterSecret.protection(secret, clusterTls)

/**
 * The storage in the data folder. A new folder gets its cluster id from `peers` or, with `join`,
 * from the cluster that the node joins.
 */
const storageOf = (
  valid: NodeOptions.Valid,
  path: string,
  world: World
): Layer.Layer<Storage, StorageError | NetworkError | RedisClientError> =>
  Layer.unwrap(Effect.gen(function*() {
    const { bind, join, machine, machineMemoryBytes, peers, self } = valid
    const { snapshotBufferBytes } = HeapLimit.shares(machineMemoryBytes)
    const open = world.storage ??
      ((folder) => NodeDisk.layerStorage(path, { ...folder, snapshotBufferBytes }, DiskThread.make))
    const isNew = !(yield* FolderReader.holds(path, DataFolder.FILE))
    // A node that has joined needs no cluster id for an existing folder, because that has its own.
    const clusterId = join === undefined
      ? NodeOptions.clusterIdOf(peers, machine)
      : isNew
      ? yield* JoinCluster.introduce(self, join)
      : ""
    // An application may keep a cache and a state machine with one id in nested folders.
    const isOwn = (found: DataFolder.DataFolder): boolean =>
      found.nodeId === self.id && found.clusterId === clusterId
    if (isNew) yield* NearbyData.refuse(path, isOwn)
    // Nobody can know the port that the system is going to choose.
    if (isNew && peers.length === 1 && bind.port !== 0 && !world.foundsAtOnce) {
      yield* Founder.listenFirst(path, self.id, { listen: bind, protection: protectionOf(valid) })
    }
    return open({ clusterId, nodeId: self.id, members: Members.addressesOf(peers) })
  }))

const runsTwice = (id: string, address: string): NetworkError =>
  new NetworkError({
    reason: "AddressInUse",
    message: `${id} already runs at ${address}, with another copy of this data folder. If both ` +
      "copies ran, the cluster would lock one of them out. To copy a cluster, use raftcache " +
      "backup and raftcache restore (docs/recovery.md#copy-a-cluster-for-staging). To move a " +
      "node, stop it before you copy its folder",
    cause: undefined
  })

/** The storage and the network of the node with these options. */
export const layer = (
  valid: NodeOptions.Valid,
  world: World = {}
): Layer.Layer<Network | Storage | Endpoints, StorageError | NetworkError | RedisClientError> => {
  const { bind, join, peers, self } = valid
  // The application may change its working directory while this node waits for the cluster.
  const path = Path.resolve(valid.options.data)
  const message = NodeOptions.openPortOf(valid)
  if (message !== undefined) {
    return Layer.unwrap(
      Effect.fail(new NetworkError({ reason: "Unprotected", message, cause: undefined }))
    )
  }
  const network = Layer.unwrap(Effect.gen(function*() {
    const storage = yield* Storage
    const { knownPeers, recovered } = storage
    const first = recovered.snapshot?.configuration ?? recovered.bootstrap
    const { configuration } = EffectiveConfiguration.recovered(first, recovered.entries)
    const protection = protectionOf(valid)
    // A node at a new address has moved, or runs on a copy of a folder. The peers would take a copy
    // for a restart, and would refuse the original from then on (node/log/KnownPeers.ts).
    const logged = configuration.addresses[self.id]
    const hasNewAddress = logged !== undefined && logged !== Members.formatAddress(self)
    const hasPeers = Object.keys(configuration.addresses).length > 1
    if (
      hasNewAddress && hasPeers && (yield* TcpProbe.findsTwin(recovered, logged, protection?.dial))
    ) {
      return yield* runsTwice(self.id, logged)
    }
    if (join !== undefined && JoinCluster.isStranger(recovered)) {
      yield* JoinCluster.enter(self, join)
    }
    yield* NodeOptions.warnOfOthers(valid, recovered)
    yield* NodeOptions.warnOfOpenPort(valid)
    const founder = Founder.foundsAlone(recovered) && !world.foundsAtOnce
      ? Founder.watch(path)
      : undefined
    const watched = Layer.succeed(
      Storage,
      founder ? { ...storage, disowned: founder.stopped } : storage
    )
    return Layer.merge(
      watched,
      TcpNetwork.layer({
        dialledAlone: founder?.dialledAlone,
        identity: recovered.identity,
        lineage: recovered.lineage,
        knownPeers,
        listen: bind,
        limits: { queueLimitBytes: HeapLimit.shares(valid.machineMemoryBytes).queueBytes },
        protection,
        listed: Members.addressesOf(peers),
        initial: recovered.bootstrap.addresses,
        ...(world.gate === undefined ? {} : { gate: world.gate })
      })
    )
  }))
  return Layer.provide(network, storageOf(valid, path, world))
}
