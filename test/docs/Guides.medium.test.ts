/** The examples of docs/guides run as they stand, with the built package. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { installIn } from "../applications/ApplicationFolder.ts"
import { cleanUp, Cluster, temporaryFolder } from "../process/Cluster.ts"
import { Program } from "../process/Program.ts"
import { filesIn, read } from "./Markdown.ts"

const WITH_OUTPUT = /```js\n(\/\/ \w+\.mjs\n[^]*?)```\n\n```text\n([^]*?)```/g
const WITH_EFFECT = /## With Effect\n[^]*?```js\n([^]*?)```/

/** These have tests of their own, such as test/libraries/Relay.test.mjs. */
const TESTED_ELSEWHERE = /\/(effect|invalidate-from-the-database)\.md$/

const guides = filesIn("docs/guides", ".md").filter((page) => !TESTED_ELSEWHERE.test(page))

const partsOf = (page: string, pattern: RegExp) =>
  pattern.exec(read(page)) ?? assert.fail(`${page} has no example like ${pattern}`)

/** Returns a function that runs a module beside these packages, and returns what it prints. */
const application = (...packages: ReadonlyArray<string>) => {
  let folder: string
  beforeAll(() => installIn(folder = temporaryFolder(), packages))
  return async (code: string) => {
    const script = join(folder, "example.mjs")
    writeFileSync(script, code)
    const program = new Program([], { script })
    assert.strictEqual((await program.ended).code, 0, program.output)
    return program.standardOutput
  }
}

afterAll(cleanUp)

describe("with promises", () => {
  const run = application()
  let port: number
  beforeAll(async () => {
    port = (await (await Cluster.start()).agreed()).redisPort
  })

  it.each(guides)("%s prints what it shows", async (page) => {
    const examples = [...read(page).matchAll(WITH_OUTPUT)]
    assert.isNotEmpty(examples)
    for (const [, code, output] of examples) {
      assert.strictEqual(await run(code!.replace(":6379", `:${port}`)), output)
    }
  })

  it("the calls that stand for those of ioredis succeed", async () => {
    const [table] = partsOf("docs/guides/from-a-redis-client.md", /## Calls[^]*?\n## /)
    await run(`
      import { connect, json } from "raftcache/promise"
      const [cache, key, onGap, work] = [await connect("127.0.0.1:${port}"), "k", String, String]
      ${table.match(/(?<=`)cache\.[^`]*/g)!.map((call) => `await ${call}`).join("\n")}`)
  })
})

describe("with Effect", () => {
  const run = application("effect")

  it.each(guides.filter((page) => !page.endsWith("/raft-core.md")))("%s succeeds", async (page) => {
    const output = await run(`
      import { Effect, Option, Result, Schedule, Schema, Stream } from "effect"
      import { Keys, Lease, Messages, RaftCache, StateMachine } from "raftcache"
      await Effect.gen(function*() {
        ${partsOf(page, WITH_EFFECT)[1]!}
        console.log("done")
      }).pipe(Effect.scoped, Effect.provide(RaftCache.layerMemory), Effect.runPromise)`)
    assert.include(output, "done\n")
    assert.notInclude(output, "not stored")
  })
})
