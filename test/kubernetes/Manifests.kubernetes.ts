/** The manifests, and the recipes of the manual for members, volumes and backups. */
import { readdirSync, writeFileSync } from "node:fs"
import { describe, expect, it } from "vitest"
import { recipesOf } from "../process/deploy/Recipes.ts"
import { APPLY, BACK_UP, INSTALL, RESTORE, Site, START, STOP, THREE } from "./Site.ts"

const [replaceVolume = ""] = recipesOf("A pod that lost its volume")
const [schedule = "", list = "", copy = ""] = recipesOf("Schedule backups on Kubernetes")

describe("the pods of the StatefulSet", () => {
  it.each([
    ["--requirepass-file", "cluster-secret"],
    ["--cluster-secret-file", "password"]
  ])("do not start without their %s", async (flag, otherKey) => {
    const site = await Site.make({ hosts: 1 })
    site.edit("replicas: 3", "replicas: 1")
    await site.run(
      `kubectl create secret generic raftcache --from-literal=${otherKey}=$(openssl rand -hex 32)`,
      APPLY
    )
    await expect.poll(() => site.logOf(0)).toMatch(new RegExp(`FATAL.*${flag}`))
    expect((await site.pod(0).programs[0]!.ended).code).toBe(2)
  })

  it("start in any order: one that is no initial member waits, alive but not ready", async () => {
    const site = await Site.make({ hosts: 4 })
    site.edit("replicas: 3", "replicas: 4")
    await site.run(INSTALL.split("\nkubectl")[0]!, APPLY)
    for (const pod of [0, 3]) {
      await expect.poll(() => site.logOf(pod)).toMatch(/cannot join the cluster yet/)
    }
    expect(await site.pod(3).passes()).toBe(true)
    await site.expectReady()
    await site.crash(3)
    await site.run(
      "kubectl apply -f deploy/kubernetes-first-start.yaml",
      "kubectl delete pod raftcache-0 raftcache-1 raftcache-2"
    )
    await site.expectReady(0, 1, 2)
    // The first address of --join stays without an answer.
    await site.crash(0)
    site.pod(3).isHeld = false
    await site.expectReady(1, 2, 3)
  })

  it("grow to five, restart without the initial members, and shrink again", async () => {
    const site = await Site.installed(5)
    await site.run("kubectl scale statefulset raftcache --replicas 5")
    await site.expectEverywhere("hello", [...THREE, 3, 4])
    await site.run("kubectl delete pod raftcache-1 raftcache-4")
    await site.expectEverywhere("hello", [...THREE, 3, 4])
    await site.run(...recipesOf("Grow and shrink"))
    await site.expectEverywhere("hello")
  })

  it("replace a lost volume, but only after the operator has removed the member", async () => {
    const site = await Site.installed()
    await site.loseData(1)
    await expect.poll(() => site.logOf(1)).toMatch(
      /FATAL.*already a member.* members remove raftcache-1/
    )
    await site.run(replaceVolume)
    await site.expectEverywhere("hello")
    // The new member counts: with it, the cluster survives the loss of another.
    await site.crash(2)
    expect(await site.ask(1, "GET", "greeting")).toBe("hello")

    await site.crash(1)
    // An operator's shell continues after a failure.
    await site.expectRefusal(`set +e\n${replaceVolume}`, /leader|majority|quorum/)
    expect(site.countCalls("delete pvc")).toBe(1)
  })

  it("get larger volumes and more memory", async () => {
    const site = await Site.installed()
    site.edit("storage: 4Gi", "storage: 8Gi")
    site.edit("256mb", "512mb")
    site.edit("memory: 1Gi", "memory: 2Gi")
    await site.expectRefusal(APPLY, /Forbidden/)
    await site.run(...recipesOf("Store more"))
    await site.expectEverywhere("hello")
    expect(await site.ask(0, "INFO", "memory")).toContain(`maxmemory:${512 * 2 ** 20}`)
    expect(await site.run("kubectl get pvc --output jsonpath={..requests.storage}")).toBe(
      "8Gi 8Gi 8Gi"
    )
  })

  it("run with only IPv6 and behind a sidecar, also in a rescue", async () => {
    const site = await Site.make({ isIpv6: true })
    site.edit("0.0.0.0", "[::]")
    const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } }
    site.edit(
      "containers:",
      `containers:\n        - ${
        JSON.stringify({ name: "sidecar", image: "proxy", securityContext })
      }`
    )
    await site.install()
    await site.run(BACK_UP, STOP)
    await expect.poll(() => site.pod(0).passes()).toBe(true)
    await site.run(START)
    await site.expectEverywhere("hello")
    await site.ask(0, "SET", "greeting", "later")
    await site.run(RESTORE)
    await site.expectEverywhere("hello")
  })
})

it("the backup job needs no particular pod, keeps 14 backups, and deletes none if it fails", async () => {
  const site = await Site.installed()
  await site.crash(0)
  await site.expectReady(1, 2)
  await site.run(schedule)
  const backups = await site.kubelet.folderOf("raftcache-backups")
  const names = () => readdirSync(backups).filter((name) => name.startsWith("daily")).sort()
  const older = Array.from({ length: 15 }, (_, index) => `daily-${2000 + index}.backup`)
  const addOlder = () => older.forEach((name) => writeFileSync(`${backups}/${name}`, ""))
  addOlder()
  await site.run(schedule)
  expect(names().slice(0, -2)).toEqual(older.slice(3))

  addOlder()
  await site.loseData(...THREE)
  await site.run("kubectl create job failing --from cronjob/raftcache-backup")
  await expect.poll(() => site.run("kubectl get job failing --output jsonpath={.status.failed}"))
    .not.toBe("")
  await site.run("kubectl delete job failing")
  expect(names()).toHaveLength(17)

  expect(await site.run(list)).toContain(names().at(-1))
  await site.run(`NAME=${names().at(-1)}`, copy)
  await expect(site.run("NAME=mistyped", copy)).rejects.toThrow(/cache\.backup.*exist/)
  await site.run(RESTORE)
  await site.expectEverywhere("hello")
})
