/** deploy/compose.yaml and its recipes. Each test continues where the previous test has ended. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest"
import { VERSION } from "../../src/live/Version.ts"
import { recipesOf } from "../process/deploy/Recipes.ts"
import { BACKUPS, FETCH_BACKUP, PRINT_LOGS, scheduleBackups, START_DOCKER } from "./Docker.ts"
import { Guest } from "./Guest.ts"
import { IN_PACKAGE } from "./Manual.ts"

const [up = "", tryIt = ""] = recipesOf("With Docker Compose")
const [restore = "", inspect = "", recover = ""] = recipesOf("Disaster recovery with Compose")

const COMPOSE = "docker compose --file deploy/compose.yaml"
const NODES = [1, 2, 3]

/** Frequent health checks would take all the time of the emulated CPU. */
const SLOW_DOWN =
  "sed -i 's/interval: 5s/interval: 60s/; s/timeout: 5s/timeout: 120s/' deploy/compose.yaml"

const APP = JSON.stringify({
  services: {
    app: {
      image: `raftcache:${VERSION}`,
      entrypoint: ["node", "/client.mjs", "n1:6379,n2:6379,n3:6379"],
      healthcheck: { disable: true },
      volumes: ["/opt/client.mjs:/client.mjs:ro", "/usr/local/lib:/usr/local/lib:ro"]
    }
  }
})

const guest = new Guest(2)

const inPackage = (...lines: Array<string>) =>
  [IN_PACKAGE, "export COMPOSE_HTTP_TIMEOUT=600", ...lines].join("\n")
    .replaceAll("docker compose", "docker-compose")

const run = (...lines: Array<string>) => guest.run(inPackage(...lines))

const cli = (node: number) => `redis-cli -e -p ${6378 + node}`
const ask = (node: number, request: string) => guest.until(`${cli(node)} ${request}`)

const expectOnThreeVoters = async (greeting: string) => {
  for (const node of NODES) {
    await ask(node, "raft members | grep -cx voter | grep -x 3")
    expect(await ask(node, "get greeting")).toBe(greeting)
  }
}

/** Lets both clients of `connect` write once. */
const visit = async (label: string) => {
  await run(`echo ${label} >> /run/visits`)
  for (const log of ["/run/host.log", "/run/app.log"]) {
    await guest.until(`cat ${log}; grep 'done: ${label}' ${log}`)
  }
}

const countOldFolders = (node: number) =>
  run(`ls /var/lib/docker/volumes/deploy_n${node}/_data/node.old-*/identity | wc -l`)

beforeAll(() => guest.boot())
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await guest.run(PRINT_LOGS))
})
afterAll(() => guest.remove())

describe("the Compose file", () => {
  it("starts three healthy nodes with one command, with ports on 127.0.0.1 only", async () => {
    await run(START_DOCKER, SLOW_DOWN, up)
    await guest.until("docker ps --quiet --filter health=healthy | wc -l | grep -x 3")
    expect((await guest.until(inPackage(tryIt))).match(/^OK|voter/g)).toEqual([
      "OK",
      "voter",
      "voter",
      "voter"
    ])
    const ports = await run("docker ps --format '{{.Ports}}'")
    expect(ports.match(/\S+(?=:\d+->)/g)).toEqual(Array(6).fill("127.0.0.1"))
    expect(await run("ls /var/lib/docker/volumes/*/_data")).not.toContain("first-start")
  })

  it("serves clients on the host and in another service while each node fails", async () => {
    const published = NODES.map((node) => `127.0.0.1:${6378 + node}`).join(",")
    await run(
      `echo '${APP}' > /run/app.yaml; touch /run/visits`,
      `tail -f /run/visits | node /opt/client.mjs ${published} &> /run/host.log &`,
      `tail -f /run/visits | ${COMPOSE} --file /run/app.yaml run -T --name app app &> /run/app.log &`
    )
    await visit("all")
    for (const node of NODES) {
      const other = node % 3 + 1
      await run(`docker kill deploy_n${node}_1`)
      await visit(`without-n${node}`)
      const visits = String(2 + 2 * node)
      expect(await ask(other, "get visits")).toBe(visits)
      expect(await guest.until(`docker exec app redis-cli -e -h n${other} get visits`)).toBe(visits)
      await run(`docker start deploy_n${node}_1`)
      await ask(node, "get visits")
    }
    await run("docker rm --force app")
  })

  it("restarts a node that has crashed", async () => {
    await run("kill -KILL $(docker inspect --format '{{.State.Pid}}' deploy_n1_1)")
    expect(await ask(1, "get greeting")).toBe("hello")
  })

  it("refuses to recover a cluster that has a quorum", async () => {
    await guest.until("docker ps | grep '(healthy)'")
    await expect(run(recover)).rejects.toThrow(/the cluster has a quorum/)
  })

  it("takes a scheduled backup while the first node is down", async () => {
    await run("docker stop deploy_n1_1")
    await ask(2, "get greeting")
    await guest.until(scheduleBackups("Schedule backups with Compose"))
    await run(FETCH_BACKUP)
    expect(await run(`ls ${BACKUPS}`)).toMatch(/^daily-20000102\S+(\n\S+){13}$/)
  })

  it("creates no empty cluster when two volumes are lost", async () => {
    await ask(2, "set greeting later")
    await run(`${COMPOSE} down`, "docker volume rm deploy_n1 deploy_n3", up)
    for (const node of [1, 3]) {
      await guest.until(`docker logs deploy_n${node}_1 2>&1 | grep 'is already a member'`)
    }
  })

  it("recovers from quorum loss, and keeps the old data", async () => {
    expect(await run(inspect)).toMatch(/^n1: .*does not contain[^]*^n2: .*entries up to \d+/m)
    await run(recover)
    await expectOnThreeVoters("later")
    expect(await countOldFolders(2)).toBe("1")
  })

  it("restores the backup, and keeps the old data", async () => {
    await run(restore)
    await expectOnThreeVoters("hello")
    expect([await countOldFolders(1), await countOldFolders(2)]).toEqual(["1", "2"])
  })

  it("stops no node for a restore if the image is mistyped", async () => {
    const mistyped = "sed 's/&image raftcache:/&x/' deploy/compose.yaml > deploy/mistyped.yaml"
    await expect(run(mistyped, `${restore} --file deploy/mistyped.yaml`))
      .rejects.toThrow(/no container starts/)
    expect(await run("docker ps --quiet | wc -l")).toBe("3")
  })

  it("creates no empty cluster after a restore into new volumes has failed", async () => {
    await run(`${COMPOSE} down --volumes`, "truncate --size -1 cache.backup")
    await expect(run(restore)).rejects.toThrow(/Use another backup/)
    await run(up)
    await guest.until("docker logs deploy_n1_1 2>&1 | grep 'cannot join the cluster yet'")
  })
})
