/** The recipes for two lost hosts and for retired volumes, with an operator's mistakes. */
import { existsSync, writeFileSync } from "node:fs"
import { basename } from "node:path"
import { expect, it } from "vitest"
import { recipesOf } from "../process/deploy/Recipes.ts"
import { api } from "./Api.ts"
import { INSPECT, retire, Site, STOP, THREE } from "./Site.ts"
import type { TopologyKey } from "./Volumes.ts"

const [recipe = "", grow = ""] = recipesOf("Hosts that are unreachable")
const [release = "", bind = ""] = recipesOf("Bind a retired volume again")

const install = async (topologyKey: TopologyKey, hosts = 3) => {
  const site = await Site.make({ hosts })
  site.kubelet.topologyKey = topologyKey
  site.useBusyBox()
  return site.install()
}

const shrinkWithoutPod0 = (site: Site) =>
  site.run(
    "kubectl patch statefulset raftcache --patch 'spec: {replicas: 1, ordinals: {start: 1}}'",
    "kubectl wait pod raftcache-0 --for delete --timeout 3m"
  )

/** An interactive shell goes on after a line has failed. */
const expectHarmlessPastes = async (site: Site, wrongPod: number) => {
  const values = ["", "x", "3", "-1", "01", "0 1", "raftcache-1", wrongPod]
  const settings = ["unset SURVIVOR", ...values.map((value) => `SURVIVOR='${value}'`)]
  const pastes = settings.map((setting) => `${setting}\n${recipe}\necho "exit code $?"\n`)
  writeFileSync(`${site.folder}/pasted`, pastes.join(""))
  const countOtherCalls = () => site.countCalls("\n") - site.countCalls("-- ls ")
  const before = countOtherCalls()
  for (const shell of ["sh", "bash --norc"]) {
    const said = await site.run(`HISTFILE=history setsid ${shell} -i < pasted`)
    expect(said.match(/exit code [1-9]/g)).toHaveLength(settings.length)
  }
  expect(countOtherCalls()).toBe(before)
}

it.each<[number, TopologyKey]>([
  [0, "kubernetes.io/hostname"],
  [1, "local.test/node"],
  [2, "topology.kubernetes.io/zone"]
])(
  "pod %i survives, and retired volumes with %s keep their data out of use",
  async (survivor, key) => {
    const site = await install(key)
    const lost = THREE.filter((pod) => pod !== survivor)
    const volumes = await Promise.all(lost.map((pod) => site.volumeOf(pod)))
    const powerOn = await site.cutPower(...lost)
    await site.expectReady()
    await expectHarmlessPastes(site, lost[0]!)
    await site.expectRefusal(INSPECT, /is unreachable/)
    const command = retire(lost[0]!)
    await site.expectRefusal(command.replace("--host-is-off", ""), /--host-is-off is missing/)
    await site.expectRefusal(`IGNORED='patch pv' ${command}`, /is not Retain/)
    expect(site.countCalls("delete pvc")).toBe(0)

    // Without its pod, only the volume says where the data is.
    await site.run(`kubectl delete pod raftcache-${lost[0]} --force`)
    const said = await site.run(`SURVIVOR=${survivor}`, recipe)
    expect(said.includes("warning: cannot check")).toBe(key.endsWith("zone"))
    await site.expectEverywhere("hello", [survivor])
    await site.ask(survivor, "SET", "greeting", "later")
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
  }
)

it("the survivor's volume is kept, or can be bound again if the user may not read Nodes", async () => {
  const site = await install("kubernetes.io/hostname")
  const volume = basename(await site.volumeOf(0))
  await site.cutPower(1, 2)
  await site.expectReady()
  await shrinkWithoutPod0(site)
  await site.expectRefusal(retire(0), /may have the last copy/)

  const user = site.kubelet.namespace
  const restricted = `${retire(0)} --as ${user}`
  await site.run(`kubectl create rolebinding ${user} --clusterrole cluster-admin --user ${user}`)
  await expect.poll(() => site.run(`kubectl auth can-i get pods --as ${user}`)).toContain("yes")
  await site.expectRefusal(restricted, /persistentvolumes .* is forbidden/)
  expect(site.countCalls("delete pvc")).toBe(0)
  await site.run(
    `kubectl create clusterrole ${user} --resource pv --verb get,list,watch,patch`,
    `kubectl create clusterrolebinding ${user} --clusterrole ${user} --user ${user}`
  )
  await expect.poll(() => site.run(`kubectl auth can-i get pv --as ${user}`)).toContain("yes")
  expect(await site.run(restricted)).toMatch(/nodes is forbidden[^]*warning: cannot check/)

  await site.run(`VOLUME=${volume}`, release, bind)
  await expect.poll(() => site.logOf(0)).toContain("raftcache-0")
  // The recipe also works for a survivor whose node keeps crashing.
  await site.crash(0)
  await expect(site.run(STOP)).rejects.toThrow(/Turn their hosts off/)
  await site.run("SURVIVOR=0", recipe)
  await site.expectEverywhere("hello", [0])
})

it("the recipe leaves a healthy cluster alone", async () => {
  const site = await install("topology.kubernetes.io/zone")
  await expect(site.run("SURVIVOR=0", recipe)).rejects.toThrow(/timed out/)
  expect(site.countCalls("patch statefulset")).toBe(0)
})

it("one of several survivors is not retired from a StatefulSet of one pod", async () => {
  const site = await install("local.test/node")
  await shrinkWithoutPod0(site)
  await site.run("kubectl wait pod raftcache-2 --for delete --timeout 3m")
  await site.expectRefusal(retire(0), /may have the last copy/)
})

it("a retired volume can be bound again after its pod has got an empty volume", async () => {
  const site = await install("kubernetes.io/hostname", 4)
  const folder = await site.volumeOf(0)
  const powerOn = await site.cutPower(0)
  await site.expectReady(1, 2)
  await site.run(retire(0))
  await expect.poll(() => site.logOf(0)).toContain("is already a member")
  powerOn()
  await site.run(
    `VOLUME=${basename(folder)}`,
    release,
    "kubectl delete pvc data-raftcache-0 --wait=false",
    "kubectl delete pod raftcache-0",
    bind
  )
  await site.expectEverywhere("hello")
  expect(await site.volumeOf(0)).toBe(folder)
})
