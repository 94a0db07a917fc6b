import { assert, describe, it } from "@effect/vitest"
import * as OpenFiles from "../../../src/redis/server/OpenFiles.ts"

describe("the limit on clients", () => {
  it.each([
    [{ limit: 20_000, open: 30 }, 19_872],
    [{ limit: 1_024, open: 24 }, 902],
    [{ limit: 200, open: 30 }, 85],
    [{ limit: 40, open: 40 }, 1],
    [{ limit: Infinity, open: 30 }, Infinity]
  ])("leaves some of the open files to the log and to peers: %j", (files, clients) => {
    assert.strictEqual(OpenFiles.clientsWithin(files), clients)
  })
})
