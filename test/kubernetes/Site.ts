/** One installation in a namespace of its own, with the shell of its operator. */
import { execFileSync } from "node:child_process"
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import { expect, onTestFinished } from "vitest"
import { cleanUp, temporaryFolder } from "../process/Cluster.ts"
import { recipesOf } from "../process/deploy/Recipes.ts"
import { eventually } from "../process/Eventually.ts"
import { MAIN, Program } from "../process/Program.ts"
import { RespClient } from "../process/RespClient.ts"
import type { Resource } from "./Api.ts"
import { readControlFile } from "./Api.ts"
import { Kubelet } from "./Kubelet.ts"
import type { Pod } from "./Pod.ts"

export const [INSTALL = ""] = recipesOf("On Kubernetes")
export const [BACK_UP = ""] = recipesOf("Take a backup on Kubernetes")
export const [RESTORE = "", INSPECT = "", RECOVER = "", CHECK = ""] = recipesOf(
  "Disaster recovery on Kubernetes"
)
export const APPLY = "kubectl apply -f deploy/kubernetes.yaml"
export const START = "sh deploy/rescue.sh kubernetes start"
export const STOP = "sh deploy/rescue.sh kubernetes stop"
export const THREE = [0, 1, 2]

export const retire = (ordinal: number): string =>
  `sh deploy/rescue.sh kubernetes retire raftcache-${ordinal} --host-is-off`

/** Calls the real program, except for calls that contain the text of FAILING or IGNORED. */
const KUBECTL = `#!/bin/sh
echo "$*" >> calls
case "$*" in
  *"\${FAILING:-no call}"*) echo "the API server is unreachable" >&2 && exit 1 ;;
  *"\${IGNORED:-no call}"*) exit ;;
esac
PATH=\${PATH#*:} exec kubectl "$@"`

export class Site {
  /** The operator's working folder, with a copy of `deploy`. */
  readonly folder = temporaryFolder()
  readonly kubelet: Kubelet

  private constructor(kubelet: Kubelet) {
    this.kubelet = kubelet
    cpSync(Path.join(MAIN, "../../deploy"), `${this.folder}/deploy`, { recursive: true })
    writeFileSync(`${this.folder}/kubectl`, KUBECTL, { mode: 0o700 })
    writeFileSync(`${this.folder}/kubeconfig`, readControlFile("kubeconfig"))
  }

  /** An empty namespace, which is removed after the test. */
  static async make({ hosts = 3, isIpv6 = false } = {}): Promise<Site> {
    const site = new Site(await Kubelet.start(hosts, isIpv6))
    onTestFinished(async ({ task }) => {
      if (task.result?.state === "fail") {
        console.error(await site.run("kubectl get pods,pvc --output wide"))
        for (const [name, pod] of site.kubelet.pods) {
          console.error(name, pod.programs[0]?.output.slice(-1_500))
        }
      }
      await site.kubelet.close()
      await cleanUp()
    })
    await site.run(`kubectl config set-context --current --namespace ${site.kubelet.namespace}`)
    return site
  }

  /** A cluster of three nodes whose key `greeting` is "hello". */
  static async installed(hosts = 3): Promise<Site> {
    return (await Site.make({ hosts })).install()
  }

  async install(): Promise<Site> {
    await this.run(INSTALL)
    await this.ask(0, "SET", "greeting", "hello")
    await this.expectEverywhere("hello")
    return this
  }

  /** Replaces the operator's `sh`, `awk`, `sed` and so on with all applets of BusyBox. */
  useBusyBox(): void {
    execFileSync("busybox", ["--install", "-s", this.folder])
  }

  start(...lines: ReadonlyArray<string>): Program {
    return new Program(["-ec", lines.join("\n")], {
      command: "sh",
      workingFolder: this.folder,
      environment: {
        KUBECONFIG: `${this.folder}/kubeconfig`,
        PATH: `${this.folder}:${process.env["PATH"]}`
      }
    })
  }

  /** Runs the lines, and returns their output. Fails at the first line that fails. */
  async run(...lines: ReadonlyArray<string>): Promise<string> {
    const shell = this.start(...lines)
    if ((await shell.ended).code !== 0) throw new Error(shell.output)
    return shell.output
  }

  /** How often kubectl was called with this text. */
  countCalls(text: string): number {
    return readFileSync(`${this.folder}/calls`, "utf8").split(text).length - 1
  }

  /** Edits the operator's copy of the manifest. */
  edit(text: string, replacement: string): void {
    const file = `${this.folder}/deploy/kubernetes.yaml`
    const manifest = readFileSync(file, "utf8")
    expect(manifest).toContain(text)
    writeFileSync(file, manifest.replaceAll(text, replacement))
  }

  pod(ordinal: number): Pod {
    return this.kubelet.pods.get(`raftcache-${ordinal}`)!
  }

  logOf(ordinal: number): string {
    return this.pod(ordinal)?.programs.map(({ output }) => output).join("") ?? ""
  }

  volumeOf(ordinal: number): Promise<string> {
    return this.kubelet.folderOf(`data-raftcache-${ordinal}`)
  }

  countOldFolders(): Promise<Array<number>> {
    return Promise.all(
      THREE.map(async (pod) =>
        readdirSync(await this.volumeOf(pod), { recursive: true })
          .filter((path) => /^node\.old-.*\/identity$/.test(String(path))).length
      )
    )
  }

  /** Kills the containers, which then stay in their back-off. */
  async crash(...ordinals: ReadonlyArray<number>): Promise<void> {
    for (const pod of ordinals.map((ordinal) => this.pod(ordinal))) {
      pod.isHeld = true
      await pod.programs[0]!.signal("SIGKILL")
    }
  }

  /** Kills the containers, and deletes their data before they restart. */
  async loseData(...ordinals: ReadonlyArray<number>): Promise<void> {
    await this.crash(...ordinals)
    for (const ordinal of ordinals) {
      rmSync(`${await this.volumeOf(ordinal)}/node`, { recursive: true })
      this.pod(ordinal).isHeld = false
    }
  }

  /** Turns the hosts of these pods off. Returns a function that turns them on again. */
  async cutPower(...ordinals: ReadonlyArray<number>): Promise<() => void> {
    const hosts = ordinals.map((ordinal) => this.pod(ordinal).resource.spec.nodeName)
    for (const host of hosts) this.kubelet.hosts.delete(host)
    await expect.poll(() => ordinals.some((ordinal) => this.pod(ordinal))).toBe(false)
    return () => hosts.forEach((host) => this.kubelet.hosts.add(host))
  }

  async password(): Promise<string> {
    return atob((await this.kubelet.get("secrets/raftcache")).data.password)
  }

  /** Repeats the command during an election. */
  async ask(ordinal: number, ...command: ReadonlyArray<string>): Promise<unknown> {
    const client = await RespClient.connect(6379, this.pod(ordinal).link.ip)
    expect(await client.send("AUTH", await this.password())).toBe("OK")
    return eventually(async () => {
      const reply = await client.send(...command)
      return typeof reply === "string" || reply === null ? reply : undefined
    }).finally(() => client.close())
  }

  /** The ids of the pods that are not being deleted. */
  async podIds(): Promise<Array<string>> {
    return (await this.#livePods()).map(({ metadata }) => metadata.uid)
  }

  /** Waits until exactly these pods are ready. */
  async expectReady(...ordinals: ReadonlyArray<number>): Promise<void> {
    const isReady = ({ status, type }: Resource) => type === "Ready" && status === "True"
    await expect.poll(async () =>
      (await this.#livePods()).filter(({ status }) => status.conditions?.some(isReady)).map((
        { metadata }
      ) => metadata.name)
    ).toEqual(ordinals.map((ordinal) => `raftcache-${ordinal}`))
  }

  async expectEverywhere(greeting: string, ordinals = THREE): Promise<void> {
    await this.expectReady(...ordinals)
    const members = await this.run(
      `kubectl exec raftcache-${ordinals[0]} -- sh -c 'unset RAFTCACHE_JSON; raftcache members'`
    )
    expect(members.match(/raftcache-\d .* voter/g)).toHaveLength(ordinals.length)
    for (const ordinal of ordinals) {
      expect(await this.ask(ordinal, "GET", "greeting")).toBe(greeting)
    }
  }

  /** The command must fail, and must leave every pod in place. */
  async expectRefusal(command: string, reason: RegExp): Promise<void> {
    const before = await this.podIds()
    await expect(this.run(command)).rejects.toThrow(reason)
    expect(await this.podIds()).toEqual(before)
  }

  async #livePods(): Promise<Array<Resource>> {
    const { items } = await this.kubelet.get("pods?labelSelector=app.kubernetes.io/name=raftcache")
    return items.filter(({ metadata }: Resource) => metadata.deletionTimestamp === undefined)
  }
}
