/** Lookups that share a message, between `connect` and a real node. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import type { RaftCacheError } from "../../src/promise/index.ts"
import { connect } from "../../src/promise/index.ts"
import { PASSWORD, serve } from "../redis/acl/Guarded.ts"

it.live("each has its own result, sees no later write, and counts as a GET", () =>
  Effect.gen(function*() {
    const { admin, where } = yield* serve({ app: "~app:* +@all" })
    const cache = yield* Effect.acquireRelease(
      Effect.promise(() =>
        connect({ at: `127.0.0.1:${where.port}`, user: "app", password: PASSWORD })
      ),
      (cache) => Effect.promise(cache.close)
    )
    yield* Effect.promise(() => cache.set("app:long", "x".repeat(8 * 1024 * 1024)))
    yield* admin.all("SET app:a A", "RPUSH app:list item", "CONFIG RESETSTAT")
    const calls = [
      cache.get("other"),
      cache.getMany(Array.from({ length: 5 }, () => "app:long")),
      cache.get("app:list"),
      cache.get("app:a"),
      cache.get("app:missing"),
      cache.delete("app:a")
    ]
    const reasonOf = ({ message }: RaftCacheError) => /NOPERM|longer|WRONGTYPE/.exec(message)?.[0]
    const results = yield* Effect.promise(() => Promise.all(calls.map((it) => it.catch(reasonOf))))
    expect(results).toEqual(["NOPERM", "longer", "WRONGTYPE", "A", undefined, true])
    expect(yield* admin.ask("INFO commandstats"))
      .toMatch(/cmdstat_get:calls=3,.*,rejected_calls=1,failed_calls=1\r/)
  }))
