/** The Dockerfile under Docker. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { VERSION } from "../../src/live/Version.ts"
import { START_DOCKER } from "./Docker.ts"
import { Guest } from "./Guest.ts"
import { blocksOf, CLI, fill, IN_PACKAGE, MAKE_SECRETS } from "./Manual.ts"

const FOR_GUEST = "--memory 256m --health-interval 45s --health-timeout 120s " +
  "--env RAFTCACHE_MAX_MEMORY_POLICY=allkeys-lru"

const ON_VOLUME = "docker run --pull never --rm --no-healthcheck --network none " +
  `--volume raftcache:/data raftcache:${VERSION}`

const inspect = (field: string) => `docker inspect --format '{{${field}}}' raftcache`

const guest = new Guest()

beforeAll(() => guest.boot())
afterAll(() => guest.remove())

describe("the image", () => {
  it("is built and run by the lines of the manual, and becomes healthy", async () => {
    const lines = blocksOf("In containers")[0]!
      .replace("docker run", `$& ${FOR_GUEST}`)
      .replace(/,n[23]=[\d.:]+/g, "")
    await guest.run(MAKE_SECRETS, "chown 1000 /etc/raftcache/*", START_DOCKER)
    await guest.run(IN_PACKAGE, lines)
    await guest.until(`${CLI} set greeting hello`)
    await guest.until(`${inspect(".State.Health.Status")} | grep -x healthy`)
  })

  it("has the notices of the bundled packages", async () => {
    const file = "raftcache:/opt/raftcache/dist/bundle/THIRD-PARTY-NOTICES.txt"
    expect(await guest.run(`docker cp ${file} - | tar -xO`)).toMatch(/Copyright.*Effectful/)
  })

  it("runs again with its data after the node was killed", async () => {
    await guest.run(`kill -KILL $(${inspect(".State.Pid")})`)
    expect(await guest.until(`${CLI} get greeting`)).toBe("hello")
  })

  it("evicts keys to stay within the memory of the container", async () => {
    await guest.run(fill(450))
    expect(await guest.run(`${CLI} info stats`)).toMatch(/evicted_keys:[1-9]/)
    expect(await guest.run(inspect(".RestartCount"))).toBe("1")
  })

  it("refuses a second node on the volume", async () => {
    await expect(guest.run(`${ON_VOLUME} --id n1 --peers n1=127.0.0.1:7101`))
      .rejects.toThrow(/in use by another running node/)
  })

  it("stops with exit code 0, and verifies its data", async () => {
    await guest.run("docker stop --time 60 raftcache", `${ON_VOLUME} wal verify`)
    expect(await guest.run(inspect(".State.ExitCode"))).toBe("0")
  })
})
