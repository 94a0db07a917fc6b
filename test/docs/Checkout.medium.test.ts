/**
 * The program for database transactions in the guide, in the cases that its own calls do not show.
 */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterEach, assert, expect, it } from "vitest"
import { installIn } from "../applications/ApplicationFolder.ts"
import { cleanUp, Cluster, temporaryFolder } from "../process/Cluster.ts"
import { Program } from "../process/Program.ts"
import { read } from "./Markdown.ts"

afterEach(cleanUp)

const [definitions] = /^\/\/ checkout\.mjs\n[^]*?(?=^await transaction)/m
  .exec(read("docs/guides/cache-a-database.md"))!

/** Each case, and the price that the database and the cache must have after it. */
const CASES: Record<string, readonly [code: string, euros: number]> = {
  "a write that outlives its transaction": [
    `await prices.get("tea")
    const committed = Promise.withResolvers()
    let late
    await transaction(() => void (late = committed.promise.then(() => setPrice("tea", 6))))
    committed.resolve()
    await late`,
    6
  ],
  "a COMMIT whose reply is lost": [
    `await prices.get("tea")
    const exec = db.exec.bind(db)
    db.exec = (text) => {
      exec(text)
      if (text === "COMMIT") throw new Error("the connection was lost")
    }
    await transaction(() => setPrice("tea", 6)).catch(() => {})`,
    6
  ],
  "another caller that reads a row which is then rolled back": [
    `const [changed, wasRead] = [Promise.withResolvers(), Promise.withResolvers()]
    const checkout = transaction(async () => {
      db.exec("UPDATE prices SET euros = 0")
      changed.resolve()
      throw await wasRead.promise
    }).catch(() => {})
    await changed.promise
    wasRead.resolve(await prices.get("tea"))
    await checkout`,
    5
  ],
  "a commit while the cluster is down": [
    `await prices.get("tea")
    process.kill(NODE_PID, "SIGKILL")
    await transaction(() => setPrice("tea", 6))`,
    6
  ]
}

it.each(Object.entries(CASES))("the cache follows %s", async (_, [code, euros]) => {
  const node = await (await Cluster.start({ size: 1 })).agreed()
  const folder = temporaryFolder()
  installIn(folder, [])
  const script = join(folder, "checkout.mjs")
  writeFileSync(
    script,
    `${definitions.replace(":6379", `:${node.redisPort}`)}
    ${code.replace("NODE_PID", `${node.program.pid}`)}
    console.log(db.prepare("SELECT euros FROM prices").get().euros, await prices.get("tea"))
    process.exit()`
  )
  const program = new Program([], { script })
  assert.strictEqual((await program.ended).code, 0, program.output)
  expect(program.standardOutput.trim().split("\n").at(-1)).toBe(`${euros} ${euros}`)
})
