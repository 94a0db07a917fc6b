/** The commands of docs/deployment.md for backups and disaster recovery on Kubernetes. */
import { existsSync, readdirSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import { afterEach, describe, expect, it, vi } from "vitest"
import { cleanUp } from "../Cluster.js"
import { eventually } from "../Eventually.js"
import { Kubectl } from "./Kubectl.js"
import { Pods } from "./Pods.js"
import { recipesOf } from "./Recipes.js"

const [schedule = "", list = "", copy = ""] = recipesOf("Schedule backups on Kubernetes")
const [restore = "", inspect = "", recover = "", check = ""] = recipesOf(
  "Disaster recovery on Kubernetes"
)

const BACK_UP = "kubectl exec raftcache-0 -- raftcache backup - > cache.backup"
const START = "sh deploy/rescue.sh kubernetes start"
const STOP = "sh deploy/rescue.sh kubernetes stop"
const THREE = [0, 1, 2]

/** Repeats the command during an election. */
const ask = (pods: Pods, pod: number, ...command: Array<string>) =>
  eventually(async () => {
    const reply = await pods.send(pod, ...command)
    return typeof reply === "string" || reply === null ? reply : undefined
  })

/** A cluster with one key. Its operator has forgotten to delete the ConfigMap of the first start. */
const install = async (replicas = THREE) => {
  const pods = await Pods.make()
  for (const pod of replicas) pods.start(pod)
  await pods.ready(...replicas)
  await ask(pods, 0, "SET", "greeting", "hello")
  const kubectl = new Kubectl(pods, replicas)
  const expectEverywhere = async (greeting: string) => {
    expect((await kubectl.run(check)).match(/raftcache-\d .* voter/g)).toHaveLength(replicas.length)
    for (const pod of replicas) expect(await ask(pods, pod, "GET", "greeting")).toBe(greeting)
  }
  await expectEverywhere("hello")
  return { expectEverywhere, kubectl, pods }
}

const countOldFolders = (pods: Pods) =>
  THREE.map((pod) =>
    readdirSync(pods.volume(pod)).filter((name) =>
      name.startsWith("node.old-") && existsSync(Path.join(pods.volume(pod), name, "identity"))
    ).length
  )

// Each call of `kubectl` starts a process, which takes long on a busy machine.
vi.setConfig({ testTimeout: 600_000 })
afterEach(cleanUp)

describe("the backup job", () => {
  it("works without the first pod, and its backup restores a cluster that lost all volumes", async () => {
    const { expectEverywhere, kubectl, pods } = await install()
    await pods.destroy(0)
    await pods.ready(1, 2)
    await kubectl.run(schedule)
    for (const pod of [1, 2]) await pods.destroy(pod)
    await kubectl.run(`NAME=${await kubectl.run(list)}`, copy)
    await expect(kubectl.run("NAME=mistyped", copy)).rejects.toThrow(/cache\.backup.*exist/)
    await kubectl.run(restore)
    await expectEverywhere("hello")
  })

  it("keeps the newest 14 backups, and deletes none if it fails", async () => {
    const { kubectl, pods } = await install()
    const older = Array.from({ length: 15 }, (_, index) => `daily-${2000 + index}.backup`)
    const addOlder = () =>
      older.forEach((name) => writeFileSync(Path.join(kubectl.backups, name), ""))
    addOlder()
    await kubectl.run(schedule)
    expect(readdirSync(kubectl.backups).sort().slice(0, -1)).toEqual(older.slice(2))
    addOlder()
    for (const pod of THREE) await pods.destroy(pod)
    await expect(kubectl.run(schedule)).rejects.toThrow(/127\.0\.0\.1/)
    expect(readdirSync(kubectl.backups)).toHaveLength(16)
  })
})

describe("a restore", () => {
  it("keeps the old data, also when it is run twice", async () => {
    const { expectEverywhere, kubectl, pods } = await install()
    await kubectl.run(BACK_UP)
    for (const count of [1, 2]) {
      await ask(pods, 0, "SET", "greeting", "later")
      await kubectl.run(restore)
      await expectEverywhere("hello")
      expect(countOldFolders(pods)).toEqual([count, count, count])
    }
  })

  it("can be undone", async () => {
    const { expectEverywhere, kubectl, pods } = await install()
    await kubectl.run(BACK_UP)
    await ask(pods, 1, "SET", "greeting", "later")
    await kubectl.run(restore, STOP)
    const [folder] = /node\.old-[\w-]+/.exec(await kubectl.run(inspect))!
    await kubectl.run(`${recover}:${folder}`)
    await expectEverywhere("later")
  })

  it("changes no data if the backup is missing or corrupt", async () => {
    const { expectEverywhere, kubectl, pods } = await install()
    await expect(kubectl.run(restore)).rejects.toThrow(/cache\.backup is not a file/)
    await kubectl.run(BACK_UP, "truncate --size -1 cache.backup")
    await ask(pods, 0, "SET", "greeting", "later")
    await expect(kubectl.run(restore)).rejects.toThrow(/Use another backup[^]*nothing was changed/)
    await expectEverywhere("later")
    await kubectl.run(STOP)
    await expect(kubectl.run(restore)).rejects.toThrow(/Use another backup[^]*No data was changed/)
    await kubectl.run(START)
    await expectEverywhere("later")
  })
})

describe("a recovery from quorum loss", () => {
  it("uses the data of the survivor, and is refused when it is run again", async () => {
    const { expectEverywhere, kubectl, pods } = await install()
    for (const pod of [0, 2]) await pods.destroy(pod)
    const withWarning = await kubectl.run("export RAFTCACHE_MISTYPED=1", inspect)
    expect(withWarning).toMatch(/^raftcache-1: .* entries up to \d+ \(term \d+\)$/m)
    await expect(kubectl.run(recover.replace("-1", "-0"))).rejects.toThrow(
      /does not contain the data/
    )
    await kubectl.run(recover)
    await expectEverywhere("hello")
    await expect(kubectl.run(recover)).rejects.toThrow(/the cluster has a quorum/)
    expect(countOldFolders(pods)).toEqual([0, 1, 0])
  })

  it("stops no node if it cannot tell whether there is a quorum", async () => {
    const { kubectl, pods } = await install()
    kubectl.failing = /readyReplicas/
    await expect(kubectl.run(recover)).rejects.toThrow(/unreachable/)
    expect(pods.command).toEqual([])
  })

  it("refuses a node that is behind, and can be repeated after an interruption", async () => {
    const { expectEverywhere, kubectl, pods } = await install()
    await pods.stop(0)
    await ask(pods, 1, "SET", "other", "later")
    await pods.stop(2)
    await expect(kubectl.run(recover.replace("-1", "-0"))).rejects.toThrow(
      /has a newer log than raftcache-0/
    )
    kubectl.failing = /name=raftcache-2;/
    await expect(kubectl.run(recover)).rejects.toThrow(/The recovery is incomplete/)
    expect(countOldFolders(pods)).toEqual([1, 0, 0])
    kubectl.failing = undefined
    await kubectl.run(recover)
    await expectEverywhere("hello")
    expect(countOldFolders(pods)).toEqual([1, 1, 1])
  })

  it("works if only the last of five pods survives", async () => {
    const { expectEverywhere, kubectl, pods } = await install([0, 1, 2, 3, 4])
    for (const pod of [0, 1, 2, 3]) await pods.destroy(pod)
    await kubectl.run(recover.replace("-1", "-4"))
    await expectEverywhere("hello")
  })
})

it("the recipe for one lost volume deletes no volume after quorum loss", async () => {
  const { kubectl, pods } = await install()
  for (const pod of [1, 2]) await pods.stop(pod)
  // An operator's shell continues after a failure.
  const said = await kubectl.run("set +e", ...recipesOf("A pod that lost its volume")).catch(String)
  expect(said).toMatch(/leader|majority|quorum/)
  expect(said).not.toContain("kubectl delete")
})
