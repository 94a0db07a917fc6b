/**
 * The second application of the simulator: the cache with lists, sets, sorted sets, streams and
 * scripts. It asks whether replicas agree, and leaves it to the comparison with Redis whether
 * replies are right. So its model is not written a second time. It is the same code without faults,
 * pauses and snapshots, and with another layout of memory, on which no reply may depend.
 */
import { NodeStore } from "../../access/replica/LocalStore.ts"
import type { Batches, Limits } from "../../kv/Limits.ts"
import * as Layout from "../../kv/memory/Layout.ts"
import type { Application } from "../Application.ts"
import * as CacheApplication from "../cache/CacheApplication.ts"
import * as EntryModel from "../cache/EntryModel.ts"
import * as TypesModel from "./TypesModel.ts"
import * as TypesRequests from "./TypesRequests.ts"

/**
 * The limits are low enough that entries pause and reads are deferred, but high enough that few are
 * refused.
 */
export const limits: Limits = {
  ...EntryModel.limits,
  lookedAtOnceBytes: 300,
  lookedBytes: 10_000,
  copied: { one: 20_000, others: 5_000 },
  recentScripts: 6,
  trialBytes: 20_000
}

/** A value of a few items is packed, and one of a dozen has several leaves. */
export const layout: Layout.Layout = { ...Layout.small, packedBytes: 48 }

const storesWith = (limits: Limits): Pick<Application, "machine" | "model"> => ({
  machine: (memory) => CacheApplication.machineWith(new NodeStore(limits, layout), memory),
  model: () => TypesModel.make(new NodeStore(limits))
})

export const application: Application = {
  ...CacheApplication.application,
  name: "types",
  ...storesWith(limits),
  request: TypesRequests.draw
}

/** Only these stores get smaller batches: the model of `cache` removes all expired keys at once. */
export const takesBatches = ({ machine, model }: Application): boolean =>
  machine === application.machine && model === application.model

export const withBatches = (given: Application, batches: Batches | undefined): Application =>
  takesBatches(given) ? { ...given, ...storesWith({ ...limits, ...batches }) } : given
