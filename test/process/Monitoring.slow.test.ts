/** A cluster with `--http`, as Prometheus and a browser see it (docs/monitoring.md). */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import * as Chromium from "../Chromium.ts"
import { cleanUp, Cluster, freePorts, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { ANY_PORT, get, urlOf } from "./Http.ts"
import { Program } from "./Program.ts"
import { need } from "./Tool.ts"

afterEach(cleanUp)

const read = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), "utf8")

/** Runs Prometheus with the configuration of the docs. Returns a function that makes a query. */
const startPrometheus = async (targets: ReadonlyArray<string>) => {
  const folder = temporaryFolder()
  const [, documented = ""] = /```yaml\n([^`]*scrape_configs[^`]*)```/.exec(
    read("docs/monitoring.md")
  )!
  const configuration = documented.replace(/(?<=targets: ).*/, JSON.stringify(targets))
  // Only the waiting is shortened.
  const abortable = "global: { scrape_interval: 500ms, evaluation_interval: 500ms }\n"
  writeFileSync(join(folder, "prometheus.yml"), abortable + configuration)
  writeFileSync(
    join(folder, "alerts.yml"),
    read("deploy/alerts.yml").replace(/for: \w+/g, "for: 1s")
  )
  const address = `127.0.0.1:${await freePorts(1)}`
  const flags = [
    "--config.file=prometheus.yml",
    "--storage.tsdb.path=data",
    `--web.listen-address=${address}`
  ]
  await new Program(flags, { command: "prometheus", workingFolder: folder }).said(/Server is ready/)
  return async (query: string): Promise<ReadonlyArray<Record<string, string>>> => {
    const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`)
    const { data } = await response.json() as { data: { result: Array<{ metric: {} }> } }
    return data.result.map(({ metric }) => metric)
  }
}

describe("Prometheus", () => {
  it("scrapes three nodes, and fires the alert when they have no leader", async (context) => {
    need(context, "prometheus")
    const cluster = await Cluster.start({ flags: ANY_PORT })
    const targets = (await Promise.all(cluster.nodes.map(urlOf))).map((url) => new URL(url).host)
    const query = await startPrometheus(targets)
    const finds = (expression: string, count: number) =>
      eventually(async () => {
        const found = await query(expression)
        return found.length === count ? found : undefined
      }, () => [`${expression} does not have ${count} results`])
    const FIRING = `ALERTS{alertname="RaftcacheNoLeader", alertstate="firing"}`

    await finds("raftcache_has_leader == 1", 3)
    await finds("raftcache_is_leader == 1", 1)
    assert.isEmpty(await query(FIRING))
    const [, input] = await get(cluster.nodes[0]!, "/metrics")
    assert.include(input, "raftcache_command_duration_seconds_bucket")
    const lint = spawnSync("promtool", ["check", "metrics"], { input, encoding: "utf8" })
    assert.deepStrictEqual([lint.status, lint.stderr], [0, ""])
    await Promise.all(cluster.nodes.slice(1).map((node) => node.end("SIGKILL")))
    assert.strictEqual((await finds(FIRING, 1))[0]!["instance"], targets[0])
  })
})

describe.skipIf(!Chromium.isInstalled)("the status page in a browser", () => {
  it("shows a change of leader, the dead node, and at last that its own node is gone", async () => {
    const cluster = await Cluster.start({ flags: ANY_PORT })
    const old = await cluster.agreed()
    const [node] = cluster.others(old)
    await node.ask((client) => client.send("SET", "private-key", "private-value"))
    await Chromium.withPage(await urlOf(node), async (page) => {
      const shows = (pattern: string) =>
        eventually(async () => {
          const text = await page.evaluate<string>("document.body.innerText")
          return new RegExp(pattern).test(text) ? text : undefined
        }, () => [`the page does not show ${pattern}`])

      assert.notMatch(await shows(`${old.id} is the leader`), /dead|does not answer/)
      await old.end("SIGKILL")
      await shows(`(?!${old.id})n\\d is the leader[^]*${old.id}\\s+voter\\s+✕ dead`)
      await shows("process\\s+[\\d.]+ MiB")
      assert.deepStrictEqual(page.errors, [])
      for (const path of ["/", "/metrics"]) {
        assert.notInclude((await get(node, path))[1], "private-")
      }

      await node.end("SIGKILL")
      await shows(`${node.id} does not answer`)
    })
  })
})
