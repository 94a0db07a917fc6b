/** deploy/rescue.sh while hosts are down or tainted. */
import { existsSync } from "node:fs"
import { basename } from "node:path"
import { expect, it } from "vitest"
import { recipesOf } from "../process/deploy/Recipes.js"
import { api } from "./Api.js"
import { APPLY, BACK_UP, INSPECT, RECOVER, RESTORE, Site, START, STOP } from "./Site.js"

const [recipe = "", grow = ""] = recipesOf("Hosts that are unreachable")
const [retire] = /^sh .*--host-is-off/m.exec(recipe)!

it("with one host down, a restore stops no node, but stop and start work", async () => {
  const site = await Site.installed()
  await site.run(BACK_UP)
  await site.expectRefusal(retire, /the host of raftcache-0 is reachable/)
  const powerOn = await site.cutPower(2)
  await site.expectRefusal(RESTORE, /nothing was changed.*raftcache-2/)
  await site.expectReady(0, 1)
  for (const failing of ["", "FAILING='get node'"]) {
    await site.expectRefusal(`${failing} ${RESTORE}`, /the host of raftcache-2, is unreachable/)
  }

  expect(await site.run(STOP)).toContain("warning: raftcache-2 is unreachable")
  for (const pod of [0, 1]) expect(site.logOf(pod)).toBe("started\n")
  await site.run(START)
  await site.expectReady(0, 1)
  const started = await site.podIds()
  await site.run(START)
  expect(await site.podIds()).toEqual(started)
  powerOn()
  await site.expectEverywhere("hello")
})

it("with two hosts down, a cluster that was scaled to one pod is not recovered", async () => {
  const site = await Site.installed()
  const powerOn = await site.cutPower(1, 2)
  await site.expectReady()
  await site.run("kubectl scale statefulset raftcache --replicas 1")
  await expect.poll(() => site.podIds()).toHaveLength(1)
  await site.expectRefusal(RECOVER.replace("-1", "-0"), /data-raftcache-1 has no pod/)
  await site.run("kubectl scale statefulset raftcache --replicas 3")
  await expect(site.run(STOP)).rejects.toThrow(/may still run, and form a quorum/)
  await site.run(START)
  powerOn()
  await site.expectEverywhere("hello")
})

it("a pod whose volume was retired joins again when it has a host", async () => {
  const site = await Site.installed()
  const powerOn = await site.cutPower(0)
  await site.expectReady(1, 2)
  await site.run(retire, "touch cache.backup")
  await expect.poll(() => site.podIds()).toHaveLength(3)
  // If the other pods were replaced now, this pod could take the host of one of their volumes.
  await site.expectRefusal(RESTORE, /raftcache-0 is unscheduled/)
  await site.run("kubectl exec raftcache-1 -- raftcache members remove raftcache-0")
  powerOn()
  await site.expectEverywhere("hello")
})

it("retired volumes keep their data, and do not serve when their hosts return", async () => {
  const site = await Site.installed()
  const volumes = [await site.volumeOf(0), await site.volumeOf(2)]
  const powerOn = await site.cutPower(0, 2)
  await site.expectReady()
  await site.expectRefusal(INSPECT, /is unreachable/)
  await site.expectRefusal(retire.replace("--host-is-off", ""), /--host-is-off is missing/)
  await site.expectRefusal(`IGNORED='patch pv' ${retire}`, /is not Retain/)
  expect(site.countCalls("delete pvc")).toBe(0)

  await site.run(recipe)
  await site.expectEverywhere("hello", [1])
  await site.ask(1, "SET", "greeting", "later")
  powerOn()
  await site.run(
    `kubectl wait nodes --selector namespace=${site.kubelet.namespace} --for condition=ready`
  )
  // A full disk of this machine would be a finding, too.
  expect(await site.run(`${grow} || :`)).toMatch(
    /^(?![^]*different clusters)([^]*:6379 +(leader|follower)){3}/
  )
  await site.expectEverywhere("later")
  for (const folder of volumes) {
    const { spec, status } = await api("GET", `persistentvolumes/${basename(folder)}`)
    expect([status.phase, spec.claimRef.namespace]).toEqual(["Released", site.kubelet.namespace])
    expect(existsSync(`${folder}/node/identity`)).toBe(true)
  }
})

it("a restore works on dedicated hosts, with another probe, and after a corrected image", async () => {
  const site = await Site.make()
  site.edit(
    "      affinity:",
    "      tolerations: [{ key: cache, operator: Exists }]\n      affinity:"
  )
  await site.install()
  site.edit("/readyz", "/livez")
  site.edit("image: raftcache", "image: mistyped")
  const taint =
    `kubectl taint nodes --selector namespace=${site.kubelet.namespace} cache:NoSchedule`
  expect(await site.run(BACK_UP, taint, APPLY, STOP)).toContain("raftcache-0 is not started")
  site.edit("image: mistyped", "image: raftcache")
  await site.run(APPLY, RESTORE)
  expect(await site.countOldFolders()).toEqual([1, 1, 1])
})
