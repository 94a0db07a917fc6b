/** deploy/rescue.sh while all hosts are reachable. */
import { describe, expect, it } from "vitest"
import { recipesOf } from "../process/deploy/Recipes.ts"
import {
  APPLY,
  BACK_UP,
  CHECK,
  INSPECT,
  RECOVER,
  RESTORE,
  Site,
  START,
  STOP,
  THREE
} from "./Site.ts"

describe("a restore", () => {
  it("keeps the old data, also when it is run twice, and can be undone", async () => {
    const site = await Site.installed()
    // The operator has forgotten to delete the ConfigMap of the first start.
    await site.run(BACK_UP, "kubectl apply -f deploy/kubernetes-first-start.yaml")
    for (const count of [1, 2]) {
      await site.ask(1, "SET", "greeting", "later")
      await site.run(RESTORE, CHECK)
      await site.expectEverywhere("hello")
      expect(await site.countOldFolders()).toEqual([count, count, count])
    }
    const folders = await site.run(STOP, INSPECT)
    expect(folders).toMatch(/^raftcache-\d: .* entries up to \d+ \(term \d+\)$/m)
    const [folder] = /node\.old-[\w-]+/.exec(folders)!
    await site.run(`${RECOVER}:${folder}`)
    await site.expectEverywhere("later")
  })

  it("changes no data if the backup is missing or corrupt", async () => {
    const site = await Site.installed()
    await site.expectRefusal(RESTORE, /cache\.backup is not a file/)
    await site.run(BACK_UP, "truncate --size -1 cache.backup")
    await site.ask(0, "SET", "greeting", "later")
    await site.expectRefusal(RESTORE, /Use another backup[^]*nothing was changed/)
    // As if each container crashed while it verifies the backup.
    const crashing = `FAILING='-ec raftcache' ${RESTORE}`
    await site.expectRefusal(crashing, /no node could verify/)
    await site.crash(1, 2)
    await site.expectReady()
    await site.expectRefusal(RESTORE, /no node could verify/)
    await expect(site.run(crashing)).rejects.toThrow(/Use another backup[^]*No data was changed/)
    await site.run(START)
    await site.expectEverywhere("later")
  })

  it("stops no node if it could not finish", async () => {
    const site = await Site.installed()
    await site.run(BACK_UP)
    await site.expectRefusal(`FAILING=readyReplicas ${RECOVER}`, /unreachable/)

    site.edit("image: raftcache", "image: mistyped")
    await site.run(APPLY)
    await site.expectRefusal(RESTORE, /a change with which no pod is ready/)
    site.edit("image: mistyped", "image: raftcache")

    const host = site.pod(1).resource.spec.nodeName
    await site.run(APPLY, `kubectl cordon ${host}`)
    await site.expectRefusal(RESTORE, /is cordoned/)
    await site.run(`kubectl uncordon ${host}`, `kubectl taint node ${host} repair:NoSchedule`)
    await site.expectRefusal(RESTORE, /tainted \(repair\)/)
    await site.run(`kubectl taint node ${host} repair-`)

    const inPod = `nsenter --target ${site.pod(0).programs[0]!.pid} --mount --root --wd`
    await site.run(`${inPod} sh -c 'mount -t tmpfs -o size=4k full /data && echo > /data/file'`)
    await site.expectRefusal(RESTORE, /no room for the backup/)

    await site.run(`kubectl patch secret raftcache --patch '{"data": {"cluster-secret": null}}'`)
    await site.kubelet.updateVolumes()
    await site.expectRefusal(RESTORE, /lacks a file of its Secret/)
    await site.run("kubectl delete secret raftcache")
    await site.expectRefusal(RESTORE, /need the Secret raftcache/)
    await site.run("kubectl delete pvc data-raftcache-2 --wait=false")
    await site.expectRefusal(RESTORE, /data-raftcache-2 is being deleted/)
  })
})

describe("a recovery", () => {
  it("uses the data of the survivor, and is refused when it is run again", async () => {
    const site = await Site.make()
    // This variable changes the format of the line that the script needs.
    site.edit("env:", `env:\n            - { name: RAFTCACHE_JSON, value: "true" }`)
    await site.install()
    await site.loseData(0, 2)
    for (const pod of [0, 2]) {
      await expect.poll(() => site.logOf(pod)).toContain("is already a member")
    }
    await site.expectReady()
    await site.expectRefusal(`${RECOVER}:mistyped`, /does not contain the data/)
    await site.expectRefusal(`${RECOVER}:/data/node`, /only the name of the folder/)
    await site.expectRefusal(`${RECOVER} --before`, /Usage/)
    expect(await site.run(INSPECT)).toMatch(/^raftcache-1: .*"last_index":\d+/m)
    await site.expectRefusal(RECOVER.replace("-1", "-0"), /does not contain the data/)
    await site.run(RECOVER)
    await site.expectEverywhere("hello")
    await site.expectRefusal(RECOVER, /the cluster has a quorum/)
    expect(await site.countOldFolders()).toEqual([0, 1, 0])
  })

  it("refuses a node that is behind, and can be repeated after an interruption", async () => {
    const site = await Site.installed()
    await site.crash(0)
    await site.ask(1, "SET", "greeting", "later")
    await site.crash(2)
    await site.expectReady()
    await expect(site.run(RECOVER.replace("-1", "-0"))).rejects.toThrow(
      /newer log than raftcache-0/
    )
    await expect(site.run(`FAILING='name=raftcache-2;' ${RECOVER}`)).rejects.toThrow(
      /is incomplete/
    )
    expect(await site.countOldFolders()).toEqual([1, 0, 0])
    await site.run(RECOVER)
    await site.expectEverywhere("later")
    expect(await site.countOldFolders()).toEqual([1, 1, 1])
  })

  it("works if only the last of five pods survives", async () => {
    const site = await Site.installed(5)
    await site.run("kubectl scale statefulset raftcache --replicas 5")
    await site.expectEverywhere("hello", [...THREE, 3, 4])
    await site.loseData(...THREE, 3)
    await site.expectReady()
    await site.run(RECOVER.replace("-1", "-4"))
    await site.expectEverywhere("hello", [...THREE, 3, 4])
  })

  it("undoes a FLUSHALL", async () => {
    const site = await Site.installed()
    await site.ask(0, "FLUSHALL")
    const [find = "", undo = ""] = recipesOf("Undo a `FLUSHALL` in containers")
    const [, index] = /entry (\d+).*FLUSHALL/.exec(await site.run(find))!
    await site.run(`INDEX=${index}`, undo)
    await site.expectEverywhere("hello")
  })
})
