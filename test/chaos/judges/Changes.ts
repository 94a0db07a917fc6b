/**
 * Copies that are kept by `keys.changes`, also through expiry, eviction and `FLUSHALL`. Each process
 * has a reader that stays, a slow one, and one that resumes from a copy that any process has stored.
 * Copies of one revision are equal, and at the end they equal the keys.
 */
import { createHash } from "node:crypto"
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import type { RaftCache } from "raftcache/promise"
import { oneOf } from "../Draw.ts"
import type { Judge, Member } from "./Judge.ts"

type Event = { readonly _tag: "Synced"; readonly revision: number; readonly digest: string }
type Copy = Map<string, string>
type Reader = "staying" | "slow" | "resuming"

interface Saved {
  readonly position: string | 0
  readonly entries: ReadonlyArray<readonly [string, string]>
}

const PREFIX = "watched:"
const TTL_LIMIT_MILLIS = 1_500

const digestOf = (copy: Copy): string =>
  createHash("sha1").update(JSON.stringify([...copy].sort())).digest("hex")

const writesOf = (cache: RaftCache, { draw, redis }: Member<Event>) => {
  const key = () => `${draw(5) > 0 ? PREFIX : "other:"}${draw(900)}`
  const value = () => `${process.pid}.${draw(1e6)}`.padEnd(draw(100), ".")
  const options = () => ({ ttl: draw(3) > 0 ? undefined : 1 + draw(TTL_LIMIT_MILLIS) })
  const entry = () => [key(), value(), options()] as const
  return [
    () => cache.set(...entry()),
    () => cache.setMany(Array.from({ length: 1 + draw(40) }, entry)),
    () => cache.delete(key()),
    () => cache.deleteMany([key(), key()]),
    () => cache.expire(key(), draw(4) > 0 ? draw(TTL_LIMIT_MILLIS) : Infinity),
    () =>
      cache.transaction((tx) => {
        const name = key()
        tx.set(name, value())
        tx.delete(name)
        if (draw(2) > 0) tx.set(name, value(), options())
      }),
    async () => draw(20) > 0 || cache.keys.deletePrefix(`${PREFIX}${10 + draw(80)}`),
    () => redis("RENAME", key(), key()),
    () => redis("COPY", key(), key(), "REPLACE"),
    () => redis("APPEND", key(), "a"),
    () => redis("SETRANGE", key(), String(draw(20)), "r"),
    () => redis("HSET", key(), "f", "v"),
    () => redis("HPEXPIRE", key(), String(1 + draw(500)), "FIELDS", "1", "f"),
    () => redis("GETEX", key(), "PXAT", "1")
  ]
}

const read = async (
  cache: RaftCache,
  { draw, folder, isCalm, number, problem, record }: Member<Event>,
  reader: Reader,
  copies: Map<Reader, Copy>
): Promise<void> => {
  const file = join(folder, `copy-${1 + draw(3)}`)
  const { entries, position }: Saved = reader === "resuming" && existsSync(file)
    ? JSON.parse(readFileSync(file, "utf8"))
    : { position: 0, entries: [] }
  const copy: Copy = new Map(entries)
  let last = 0
  for await (const change of cache.keys.changes(PREFIX, { after: position })) {
    if (change._tag === "Reset") copy.clear()
    if (change._tag === "Set") copy.set(change.key, Buffer.from(change.value).toString())
    if (change._tag === "Removed") copy.delete(change.key)
    if (change._tag !== "Synced") continue
    const { revision } = change
    if (revision < last) problem(`a stream went back from revision ${last} to ${revision}`)
    last = revision
    copies.set(reader, copy)
    if (revision % 4 === 0) record({ _tag: "Synced", revision, digest: digestOf(copy) })
    if (reader === "slow") await setTimeout(draw(60))
    if (reader === "resuming" && !isCalm() && draw(20) === 0) {
      const own = join(folder, `copy-${number}`)
      const saved: Saved = { position: change.position, entries: [...copy] }
      writeFileSync(`${own}.new`, JSON.stringify(saved))
      renameSync(`${own}.new`, own)
      return setTimeout(draw(150))
    }
  }
}

export const changes: Judge<Event> = {
  options: { maxMemoryBytes: 50_000, maxMemoryPolicy: "allkeys-random" },
  survivesFlush: true,
  progress: "Synced",

  application(cache, member) {
    const { draw, eventually, follow, redis, repeat } = member
    const writes = writesOf(cache, member)
    const write = async () => {
      await oneOf<() => Promise<unknown>>(writes, draw)()
      await setTimeout(8)
    }
    // A write is `Invalid` if its key holds a hash.
    for (let writer = 0; writer < 2; writer++) repeat(write, "Invalid")
    const readers: ReadonlyArray<Reader> = ["staying", "slow", "resuming"]
    const copies = new Map<Reader, Copy>()
    for (const reader of readers) follow(() => read(cache, member, reader, copies))
    return () =>
      eventually(async () => {
        const keys = await redis("KEYS", `${PREFIX}*`) as ReadonlyArray<string>
        const values = await redis("MGET", "none", ...keys) as ReadonlyArray<string | null>
        const strings = keys.map((key, at) => [key, values[at + 1]] as const)
        const right = digestOf(new Map(strings.filter(([, value]) => value !== null)) as Copy)
        const wrong = readers.find((reader) => digestOf(copies.get(reader) ?? new Map()) !== right)
        return wrong && `the copy of the ${wrong} reader differs from the keys`
      })
  },

  *problems(events) {
    const digests = new Map<number, string>()
    for (const event of events) {
      if (event._tag !== "Synced") continue
      const { digest, revision } = event
      if ((digests.get(revision) ?? digest) !== digest) yield `copies of ${revision} differ`
      digests.set(revision, digest)
    }
  },

  control: {
    // A stream that does not report expired keys.
    defect: (cache) => ({
      ...cache,
      keys: {
        ...cache.keys,
        async *changes(prefix, options) {
          for await (const change of cache.keys.changes(prefix, options)) {
            if (change._tag !== "Removed" || change.reason !== "Expired") yield change
          }
        }
      }
    }),
    found: /differs from the keys/
  }
}
