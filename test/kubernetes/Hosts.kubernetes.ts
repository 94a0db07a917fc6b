/** deploy/rescue.sh while hosts are down or tainted. */
import { expect, it } from "vitest"
import { APPLY, BACK_UP, RECOVER, RESTORE, retire, Site, START, STOP } from "./Site.ts"

it("with one host down, a restore stops no node, but stop and start work", async () => {
  const site = await Site.installed()
  await site.run(BACK_UP)
  await site.expectRefusal(retire(0), /the host of raftcache-0 is reachable/)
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
  await site.run(retire(0), "touch cache.backup")
  await expect.poll(() => site.podIds()).toHaveLength(3)
  // If the other pods were replaced now, this pod could take the host of one of their volumes.
  await site.expectRefusal(RESTORE, /raftcache-0 is unscheduled/)
  await site.run("kubectl exec raftcache-1 -- raftcache members remove raftcache-0")
  powerOn()
  await site.expectEverywhere("hello")
})

it.each([[[0, 1]], [[0]]])(
  "volumes that are left over from shrinking to %j can be retired",
  async (kept) => {
    const site = await Site.installed()
    site.useBusyBox()
    const removed = [2, 1].filter((pod) => !kept.includes(pod))
    await site.run(
      BACK_UP,
      ...removed.map((pod) =>
        `kubectl exec raftcache-0 -- raftcache members remove raftcache-${pod}`
      ),
      `kubectl scale statefulset raftcache --replicas ${kept.length}`,
      ...removed.map((pod) => `kubectl wait pod raftcache-${pod} --for delete --timeout 3m`)
    )
    await site.expectRefusal(RESTORE, /has no pod.*or retire/)
    await site.run(...removed.map(retire), RESTORE)
    await site.expectEverywhere("hello", kept)
  }
)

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
