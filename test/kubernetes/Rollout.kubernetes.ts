/** deploy/rollout.sh, and the recipes that use it. */
import { expect, it } from "vitest"
import { VERSION } from "../../src/live/Version.ts"
import { recipesOf } from "../process/deploy/Recipes.ts"
import * as ReleasedProgram from "../process/ReleasedProgram.ts"
import { APPLY, RECOVER, Site, STOP, THREE } from "./Site.ts"

const [rollOut = ""] = recipesOf("Roll out a change")
const SCRIPT = "sh deploy/rollout.sh"
const IMAGE = `raftcache:${VERSION}`

/** Waits until the script has looked at the pods more often than it needs to trust a new pod. */
const awaitRounds = async (site: Site) => {
  const before = site.countCalls("get pods")
  await expect.poll(() => site.countCalls("get pods")).toBeGreaterThan(before + 7)
}

it.each([
  ["image", IMAGE, "raftcache:mistyped"],
  ["flag", "--max-memory", "--mistyped"],
  ["amount of memory", "memory: 1Gi", "memory: 16Gi"],
  // This pod runs, but never gets ready.
  ["secret", "file=/etc/raftcache/cluster-secret", "file=/etc/raftcache/password"]
])(
  "a mistyped %s costs one pod, even if another restarts, and can be undone",
  async (_, right, wrong) => {
    const site = await Site.installed()
    site.useBusyBox()
    const [, ...working] = await site.podIds()
    site.edit(right, wrong)
    const first = site.start(APPLY, `exec ${SCRIPT}`)
    await first.said(/2 of 3 pods are ready. Not ready: raftcache-0. Outdated: raftcache-1/)
    await site.crash(1)
    await site.expectReady()
    // This run has never seen the old pods ready.
    const second = site.start(`exec ${SCRIPT}`)
    await first.signal("SIGTERM")
    await awaitRounds(site)
    await second.signal("SIGTERM")
    expect((await site.podIds()).slice(1)).toEqual(working)
    site.pod(1).isHeld = false
    await site.expectReady(1, 2)

    site.edit(wrong, right)
    await site.run(rollOut)
    await site.expectEverywhere("hello")
  }
)

it("repairs a cluster whose pods all lack their image, crash, or cannot connect", async () => {
  const site = await Site.installed()
  for (
    const [right, wrong] of [
      [IMAGE, "mistyped"],
      ["--max-memory", "--mistyped"],
      ["0.0.0.0:7101", "0.0.0.0:7102"]
    ] as const
  ) {
    site.edit(right, wrong)
    await site.run(APPLY, "kubectl delete pods --all")
    await expect.poll(() => site.run("kubectl get pods")).toMatch(/((BackOff|Running)[^]*){3}/)
    site.edit(wrong, right)
    await site.run(rollOut)
    await site.expectEverywhere("hello")
  }
})

it("changes the password, but replaces no pod whose successor cannot start", async () => {
  const site = await Site.installed()
  site.useBusyBox()
  expect(await site.run(rollOut)).toMatch(/no pod was replaced.*rollout restart/)
  const old = await site.password()
  await site.run(...recipesOf("Change a Secret"))
  expect(await site.password()).not.toBe(old)
  await site.expectEverywhere("hello")

  await site.run("kubectl rollout restart statefulset raftcache")
  for (const flag of ["--pause", "--pause soon"]) {
    await site.expectRefusal(`${SCRIPT} ${flag}`, /Usage/)
  }
  await site.run("kubectl delete pvc data-raftcache-0 --wait=false")
  await site.expectRefusal(SCRIPT, /its claim is being deleted/)
  const trace = await site.run("sh -x deploy/rollout.sh || :")
  expect(trace).not.toContain(btoa(await site.password()))
  await site.run(`kubectl cordon ${site.pod(0).resource.spec.nodeName}`)
  await site.expectRefusal(SCRIPT, /which is cordoned/)
  await site.run(`kubectl patch secret raftcache --patch '{"data": {"cluster-secret": null}}'`)
  await site.expectRefusal(SCRIPT, /its Secret lacks "cluster-secret"/)
  await site.run("kubectl delete secret raftcache")
  await site.expectRefusal(SCRIPT, /needs the Secret raftcache/)
  await site.expectRefusal(`FAILING='delete pods' ${STOP}`, /unreachable/)
  await site.expectRefusal(SCRIPT, /run its action "start"/)
})

it("recovers and upgrades the last release, whose rescue.sh still works", async (context) => {
  const site = await Site.make()
  const { folder: release } = await ReleasedProgram.build(context)
  const image = `raftcache:${ReleasedProgram.VERSION}`
  site.kubelet.images.set(image, release)
  site.edit(IMAGE, image)
  await site.install()
  const recoverWith = async (command: string) => {
    await site.loseData(0, 2)
    await site.expectReady()
    expect(await site.run(command)).toMatch(/^raftcache-1: .*entries up to \d+/m)
    await site.expectEverywhere("hello")
  }
  await recoverWith(RECOVER)

  site.edit(image, IMAGE)
  const said = await site.run(`${rollOut} --namespace ${site.kubelet.namespace} --pause 1`)
  expect(said.match(/replaced|pausing/g)!.join(" ")).toBe(
    "replaced pausing replaced pausing replaced"
  )
  for (const pod of THREE) {
    expect(await site.ask(pod, "INFO")).toContain(`raftcache_version:${VERSION}`)
  }
  await recoverWith(RECOVER.replace("deploy", `${release}/deploy`))
})
