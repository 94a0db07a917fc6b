import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { open } from "../../../src/promise/Open.ts"
import { freePort } from "../../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"
import { connect, PASSWORD, textOf } from "./Guarded.ts"

describe("the option redis.usersFile", () => {
  it.live("restricts Redis clients, and keeps a node with a wrong file from starting", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const [peerPort, port] = yield* Effect.all([freePort, freePort])
      const redis = { host: "127.0.0.1", port, usersFile: join(folder, "users") }
      const options = {
        id: "n1",
        peers: `n1=127.0.0.1:${peerPort}`,
        data: join(folder, "n1"),
        redis
      }
      writeFileSync(redis.usersFile, textOf({ ann: "+gett" }))
      yield* Effect.promise(() => expect(open(options)).rejects.toThrow(/usersFile: .* line 2: /))
      writeFileSync(redis.usersFile, textOf({ ann: "+get ~a" }))
      yield* Effect.acquireRelease(
        Effect.promise(() => open(options)),
        (cache) => Effect.promise(() => cache.close())
      )
      expect(yield* (yield* connect(redis)).all(`AUTH ann ${PASSWORD}`, "GET a", "GET b"))
        .toEqual(["OK", null, expect.stringMatching(/^NOPERM/)])
    }))
})
