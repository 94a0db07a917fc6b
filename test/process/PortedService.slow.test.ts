/** A service in strict TypeScript uses `cachedCalls`, `as` and `onGap` of the installed package. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { compileIn, installIn } from "../applications/ApplicationFolder.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

const SERVICE = `
  import { createServer } from "node:http"
  import { connect } from "raftcache/promise"

  const cache = await connect(process.argv[2]!)
  const calls = cache.cachedCalls({ prefix: "app:", ttl: "1h" })
  const news = cache.messages.channel("news")
  let price = 1
  const follow = async () => {
    const subscription = await news.subscribe({ onGap: () => news.publish("resumed") })
    console.log("subscribed")
    for await (const text of subscription) console.log("heard", text)
  }
  const routes: Record<string, () => Promise<number>> = {
    "/price": () => calls.get("price", () => price),
    "/raise": async () => (price++, await calls.invalidate("price"), price),
    "/visit": () => cache.command(["HINCRBY", "visits", "ann", 1], { as: "number" }),
    "/follow": async () => (void follow(), 0)
  }
  const server = createServer(async ({ url }, response) =>
    response.end(String(await routes[url!]!().catch(() => "failed")))
  ).listen(0, "127.0.0.1", () => console.log(JSON.stringify(server.address())))`

afterAll(cleanUp)

it("works through a failover and an outage", async () => {
  const folder = temporaryFolder()
  installIn(folder, ["@types/node"])
  writeFileSync(join(folder, "main.ts"), SERVICE)
  expect(compileIn(folder)).toBe("")
  const cluster = await Cluster.start()
  const leader = await cluster.agreed()
  const at = [leader, ...cluster.others(leader)].map(({ redisPort }) => `127.0.0.1:${redisPort}`)
  const service = new Program([at.join()], { script: join(folder, "dist/main.js") })
  const [, port] = await service.said(/"port":(\d+)}/)
  const ask = async (path: string) => (await fetch(`http://127.0.0.1:${port}/${path}`)).text()
  const round = async () => [await ask("raise"), await ask("price"), await ask("visit")]
  expect(await round()).toEqual(["2", "2", "1"])

  await leader.end("SIGKILL")
  await cluster.agreed(cluster.others(leader))
  expect(await round()).toEqual(["3", "3", "2"])

  await cluster.stop("SIGKILL")
  await ask("follow")
  expect(await round()).toEqual(["failed", "4", "failed"])
  await service.said(/subscribed/)

  await cluster.heal()
  await service.said(/heard resumed/)
  expect([await ask("price"), await ask("visit")]).toEqual(["4", "3"])
})
