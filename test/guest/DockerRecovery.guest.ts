/**
 * Backups and disaster recovery with `docker run`. The guest has the addresses of all machines of
 * the manual, and runs two of the three nodes. Each test continues where the previous test has ended.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest"
import { recipesOf } from "../process/deploy/Recipes.ts"
import {
  BACKUP_JOB,
  BACKUPS,
  FETCH_BACKUP,
  PRINT_LOGS,
  scheduleBackups,
  START_DOCKER
} from "./Docker.ts"
import { Guest } from "./Guest.ts"
import { CLI, IN_PACKAGE, MAKE_SECRETS } from "./Manual.ts"

const [install = ""] = recipesOf("In containers")
const [stop = "", restore = "", recover = "", start = ""] = recipesOf(
  "Disaster recovery with Docker"
)

/** Health checks would take all the time of the emulated CPU. Container.guest.ts tests them. */
const SLOW_DOWN = "sed -i 's/--interval=10s/--interval=1h/' deploy/Dockerfile"

/** The second machine shares Docker with the first, so its container and volumes need other names. */
const onSecond = (lines: string) =>
  lines.replace(/^docker build.*/, "")
    .replace(/(?<=--id n|--(?:publish|listen|announce) 10\.0\.0\.)1/g, "2")
    .replace(/(?<=(?:--name|--volume|docker stop|docker rm) )raftcache/g, "second")

/** A second recovery needs another name for its volumes. */
const again = (lines: string) => lines.replaceAll("raftcache-2", "raftcache-3")

const guest = new Guest()
const run = (...lines: Array<string>) => guest.run(IN_PACKAGE, ...lines)
const ask = (node: number, request: string) => guest.until(`${CLI} -h 10.0.0.${node} ${request}`)

beforeAll(async () => {
  await guest.boot()
  await run("for n in 1 2 3; do ip address add 10.0.0.$n/32 dev lo; done", SLOW_DOWN)
  await run(MAKE_SECRETS, "chown 1000 /etc/raftcache/*", START_DOCKER)
})
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await guest.run(PRINT_LOGS))
})
afterAll(() => guest.remove())

describe("containers with published ports", () => {
  it("form a cluster", async () => {
    await run(install, onSecond(install))
    await ask(1, "set greeting hello")
    expect(await ask(2, "get greeting")).toBe("hello")
  })

  it("keep the newest 14 backups, and delete none if a backup fails", async () => {
    await run(scheduleBackups("Schedule backups with Docker"), FETCH_BACKUP)
    expect(await run(`ls ${BACKUPS}`)).toMatch(/^daily-20000102\S+(\n\S+){13}$/)
    await ask(1, "set greeting later")
    await run(stop, onSecond(stop), `touch ${BACKUPS}/daily-1999.backup`)
    await expect(run(BACKUP_JOB)).rejects.toThrow(/10\.0\.0\.3:6379/)
    expect(await run(`ls ${BACKUPS} | wc -l`)).toBe("15")
  })

  it("recover from quorum loss, and create no empty cluster if they start too early", async () => {
    await run(onSecond(start))
    await guest.until("docker logs second 2>&1 | grep 'cannot join the cluster yet'")
    await run(recover, start)
    expect(await ask(2, "get greeting")).toBe("later")
  })

  it("restore a backup, but not into a volume that has data", async () => {
    await run(stop, onSecond(stop))
    await expect(run(restore)).rejects.toThrow(/not empty/)
    await run(again(restore), again(start), onSecond(again(start)))
    expect(await ask(2, "get greeting")).toBe("hello")
  })
})
