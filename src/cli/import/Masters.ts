/** Finds the servers that hold the keys of a source: itself, or the masters of a Redis Cluster. */
import { Effect } from "effect"
import * as RedisClient from "../../live/RedisClient.ts"
import * as Members from "../../service/Members.ts"
import type { Value } from "../../wire/RespValue.ts"
import { isError } from "../../wire/RespValue.ts"
import { CommandError } from "../CommandError.ts"
import type { Server } from "./Server.ts"
import * as SourceInfo from "./SourceInfo.ts"

const SLOTS = 16_384

export interface Masters {
  readonly addresses: ReadonlyArray<RedisClient.Address>
  /** Describes the keys that none of them has. */
  readonly missing?: string
  /** Changes when a slot moves to another server. */
  readonly layout?: string
}

type Range = readonly [
  first: number,
  last: number,
  master: readonly [host: string | null, port: number, id: string, more?: Value]
]

export const find = (
  source: Server,
  address: RedisClient.Address
): Effect.Effect<Masters, CommandError> =>
  Effect.gen(function*() {
    const info = yield* SourceInfo.read(source, "default")
    const mode = SourceInfo.modeOf(info)
    if (mode === "sentinel") return yield* ofSentinel(info)
    const alone = { addresses: [address] }
    if (mode === "standalone") return alone
    const [slots] = yield* source.send([["CLUSTER", "SLOTS"]])
    if (!isError(slots)) {
      const masters = ofSlots(slots as ReadonlyArray<Range>, address, info)
      if (masters.addresses.length === 1) yield* refuseEnvoy(source)
      return masters
    }
    if (mode !== "cluster") return alone
    const missing = "the other masters of the Redis Cluster, if there are any: CLUSTER SLOTS is " +
      "refused. Give the user the rule +cluster|slots"
    return { ...alone, missing }
  })

/** Envoy passes CLUSTER SLOTS to one cluster of its ring, which would be taken for the whole. */
const refuseEnvoy = ({ send }: Server): Effect.Effect<void, CommandError> =>
  Effect.flatMap(
    send([["HELLO", "2"]]),
    ([hello]) =>
      Array.isArray(hello) && hello.includes("envoy-redis-proxy")
        ? new CommandError({
          message: "--from is Envoy, which cannot list all keys. Import from each cluster behind it"
        })
        : Effect.void
  )

const ofSentinel = (info: SourceInfo.Info): CommandError => {
  const masters = [...info.values()].flatMap((value) => {
    const [, name, address] = /^name=(.*),status=.*,address=([^,]*)/.exec(value) ?? []
    return name === undefined ? [] : [`${address} (${name})`]
  })
  return new CommandError({
    message: "--from is a Sentinel, which has no keys. Give the address of a master that it " +
      `monitors: ${masters.join(", ") || "it has none"}`
  })
}

const ofSlots = (
  ranges: ReadonlyArray<Range>,
  given: RedisClient.Address,
  info: SourceInfo.Info
): Masters => {
  const byAddress = new Map<string, RedisClient.Address>()
  for (const [, , [endpoint, port, , more = null]] of ranges) {
    // A certificate lists names. An empty endpoint means the host that was asked.
    const name = given.tls && RedisClient.fieldsOf(more)["hostname"]
    const host = String(name || (endpoint === "?" ? "" : endpoint) || given.host)
    byAddress.set(Members.formatAddress({ host, port }), { ...given, host, port })
  }
  const unassigned = ranges.reduce((left, [first, last]) => left - (last - first + 1), SLOTS)
  // Behind a port mapping, the given address may be the only one that works.
  const isOnly = byAddress.size === 0 || (byAddress.size === 1 && info.get("role") === "master")
  return {
    addresses: isOnly ? [given] : [...byAddress.values()],
    layout: ranges.map(([first, last, [, , id]]) => `${first}-${last} ${id}`).toSorted().join(),
    ...(unassigned > 0
      ? { missing: `${unassigned} slots of the source, which have no master` }
      : {})
  }
}
