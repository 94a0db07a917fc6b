/**
 * Effect's own persistence, queue and rate limiters on `layerRedis`, and `layerKeyValueStore`, in an
 * application (process/members/persistence.mjs) whose leader is killed.
 */
import { cpSync } from "node:fs"
import { join } from "node:path"
import { afterEach, assert, expect, it } from "vitest"
import { installIn } from "../applications/ApplicationFolder.ts"
import { cleanUp, freePorts, Node, raftInfo, temporaryFolder } from "../process/Cluster.ts"
import { eventually } from "../process/Eventually.ts"
import { Program } from "../process/Program.ts"

const IDS = ["n1", "n2", "n3"]
const A_WHILE = 10
/** What the application's two rate limiters allow together. */
const ALLOWED = 6

afterEach(cleanUp)

const startApplication = (options: object): Program => {
  const folder = temporaryFolder()
  const script = join(folder, "persistence.mjs")
  installIn(folder, ["effect"])
  cpSync(new URL("../process/members/persistence.mjs", import.meta.url), script)
  return new Program([JSON.stringify(options)], { script })
}

const moreRounds = (application: Program): Promise<unknown> => {
  const rounds = application.output.match(/^round /gm)?.length ?? 0
  return application.said(new RegExp(`^round ${rounds + A_WHILE}$`, "m"))
}

const lead = (server: Node): Promise<unknown> =>
  eventually(() =>
    server.ask(async (client) => {
      await client.send("RAFT", "TRANSFER", server.id)
      return (await raftInfo(client))["leader_id"] === server.id || undefined
    })
  )

it.for(["member", "client"])("a %s loses and repeats nothing in failovers", async (kind) => {
  const [folder, ports] = [temporaryFolder(), await freePorts(2 * IDS.length)]
  const peers = IDS.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join()
  const servers = IDS.slice(kind === "member" ? 1 : 0).map((id, at) =>
    new Node(id, ports[IDS.length + at]!, join(folder, id), ["--peers", peers])
  )
  await Promise.all(servers.map((server) => server.start()))
  const application = startApplication(
    kind === "member"
      ? { id: IDS[0], peers, data: join(folder, "member") }
      : { at: servers.map(({ redisPort }) => `127.0.0.1:${redisPort}`).join() }
  )
  await moreRounds(application)
  // Each server dies as the leader. So does the one that a client uses.
  for (const server of servers) {
    await lead(server)
    await server.end("SIGKILL")
    await moreRounds(application)
    await server.start()
    await moreRounds(application)
  }
  await (await servers[0]!.connect()).send("RPUSH", "stop", "now")

  const { rounds, ...results } = JSON.parse((await application.said(/^results (.*)\n/m))[1]!)
  expect(results).toEqual({
    allowed: ALLOWED,
    taken: Array.from({ length: rounds }, (_, at) => at),
    count: String(2 * rounds),
    last: { rounds },
    popped: ["stop", "now"],
    message: "done"
  })
  assert.strictEqual((await application.ended).code, 0, application.output)
})
