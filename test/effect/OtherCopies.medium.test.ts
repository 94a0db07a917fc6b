/**
 * `raftcache`, `raftcache/promise` and each `entry` have their own copy of the package and of
 * Effect. Only the built package shows how they work together.
 */
import { spawnSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { withApplication } from "../applications/ApplicationFolder.ts"

const FILES = {
  "Counter.js": `
    import { Schema } from "effect"
    import { StateMachine } from "raftcache"
    import { json } from "raftcache/promise"
    export class Add extends Schema.Class("Add")({ add: Schema.Int }) {}
    export const definition = {
      name: "counter",
      initial: 0,
      apply: (count, { add }) => [count + add, count + add],
      snapshot: (count) => [count],
      restore: ([count]) => count,
      command: json(),
      part: json()
    }
    export const Counter = StateMachine.make({ ...definition, command: Add, part: Schema.Int })
    export const options = { id: "n1", peers: "n1=n1:7001,n2=n2:7001,n3=n3:7001", data: "data" }`,
  "WithEffect.js": `
    import { Effect } from "effect"
    import { createServer } from "node:http"
    import { StateMachine } from "raftcache"
    import { Add, Counter, options } from "./Counter.js"
    Effect.gen(function*() {
      const answer = yield* Counter.submit(new Add({ add: 2 }))
      const text = [answer, yield* Counter.read((count) => count), (yield* Counter.status).id]
      createServer((_, response) => response.end(text.join())).listen(3000)
      yield* Counter.stopped
    }).pipe(Effect.provide(StateMachine.layer(Counter, options)), Effect.runPromise)`,
  "WithPromises.js": `
    import { createServer } from "node:http"
    import { openMachine } from "raftcache/promise"
    import { definition, options } from "./Counter.js"
    const counter = await openMachine(definition, options)
    const answer = await counter.submit({ add: 2 })
    const text = [answer, await counter.read((count) => count), (await counter.status()).id]
    createServer((_, response) => response.end(text.join())).listen(3000)`
}

const outputOf = (script: string): string =>
  withApplication(["effect", "esbuild"], (folder) => {
    for (const [name, text] of Object.entries({ ...FILES, "main.js": script })) {
      writeFileSync(join(folder, name), text)
    }
    const { stderr, stdout } = spawnSync(process.execPath, ["main.js"], { cwd: folder })
    return `${stdout}${stderr}`.trim()
  })

describe.each(["WithEffect.js", "WithPromises.js"])("the state machine of the entry %s", (file) => {
  it("runs in ClusterTest", () => {
    expect(outputOf(`
      import { Effect } from "effect"
      import { ClusterTest } from "raftcache/testing"
      import { Counter } from "./Counter.js"
      const service = await ClusterTest.entry("./${file}")
      console.log(await ClusterTest.run({ machine: Counter, twice: true }, Effect.gen(function*() {
        yield* ClusterTest.launch("n1", service)
        yield* ClusterTest.listening("n1")
        yield* ClusterTest.restart("n1")
        const url = yield* ClusterTest.listening("n1")
        return yield* Effect.promise(async () => (await fetch(url)).text())
      })))`)).toBe("4,4,n1")
  })

  it("runs in simulate", () => {
    expect(outputOf(`
      import { entry, simulate } from "raftcache/promise/testing"
      import { definition } from "./Counter.js"
      const service = await entry("./${file}")
      console.log(await simulate({ machine: definition, twice: true }, async (cluster) => {
        cluster.launch("n1", service)
        return (await fetch(await cluster.listening("n1"))).text()
      }))`)).toBe("2,2,n1")
  })
})

it("simulate runs the first node of Effect that a process starts", () => {
  expect(outputOf(`
    import { Effect } from "effect"
    import { RaftCache } from "raftcache"
    import { simulate } from "raftcache/promise/testing"
    import { options } from "./Counter.js"
    const visit = Effect.provide(RaftCache.command(["INCR", "visits"]), RaftCache.layer(options))
    const test = (cluster) => cluster.on("n1", () => Effect.runPromise(visit))
    console.log(await simulate({ twice: true }, test))`)).toBe("1")
})

it("raftcache/promise refuses a Redacted of the application, as an option and as an id", () => {
  const lines = outputOf(`
    import { Redacted } from "effect"
    import { connect, open, openMemory } from "raftcache/promise"
    import { options } from "./Counter.js"
    const [at, secret] = ["127.0.0.1:1", Redacted.make("s".repeat(32))]
    await using cache = await openMemory()
    for (const call of [
      () => connect(secret),
      () => connect({ at: [secret] }),
      () => connect({ at, password: secret }),
      () => connect({ at, password: { [Symbol.for("effect/Redacted")]: {} } }),
      () => open({ ...options, secret }),
      () => open({ ...options, redis: { port: 1, tls: { passphrase: secret } } }),
      () => cache.cached({ prefix: "p:", ttl: 1, load: () => 1 }).get(secret)
    ]) await call().catch(({ code, message }) => console.log(code, message))`).split("\n")
  expect(lines.map((line) => /^Invalid (.+?) is (or contains )?a Redacted/.exec(line)?.[1] ?? line))
    .toEqual([
      "the address",
      "at",
      "password",
      "password",
      "secret",
      "redis.tls.passphrase",
      "the id"
    ])
})
