/**
 * Runs the container of one pod, probes and restarts it, and reports its status. Sidecars do not
 * run.
 */
import { spawn } from "node:child_process"
import { join } from "node:path"
import { formatAddress } from "../../src/service/Members.ts"
import { readDeployFile } from "../process/deploy/Recipes.ts"
import { Program } from "../process/Program.ts"
import type { Resource } from "./Api.ts"
import { api } from "./Api.ts"
import type { Kubelet } from "./Kubelet.ts"
import { USER, writeSecret } from "./Volumes.ts"

const CONTAINER = join(import.meta.dirname, "container.sh")
const BACK_OFF_MILLIS = 10_000
const IMAGE_VARIABLES = {
  PATH: "/opt/bin:/usr/sbin:/usr/bin:/sbin:/bin",
  NODE_EXTRA_CA_CERTS: "",
  ...Object.fromEntries(
    /^ENV (.*)/m.exec(readDeployFile("Dockerfile"))![1]!.split(" ").map((pair) => pair.split("="))
  )
}

export class Pod {
  readonly link
  readonly resource: Resource
  /** The processes of its container, the newest first. */
  readonly programs: Array<Program> = []
  /** Keeps a container that has ended from being restarted. */
  isHeld = false
  readonly #kubelet: Kubelet
  readonly #container: Resource
  #environment: Record<string, string> = {}
  #isReady = false
  #restartAt = 0
  #reported = ""
  #readiness = { ready: false, since: new Date() }

  constructor(kubelet: Kubelet, resource: Resource) {
    this.#kubelet = kubelet
    this.resource = resource
    this.#container = resource.spec.containers.find(({ name }: Resource) => name !== "sidecar")
    this.link = kubelet.network.attach()
  }

  get isRunning(): boolean {
    return this.programs[0]?.hasEnded === false
  }

  async reconcile(): Promise<void> {
    const [last] = this.programs
    if (this.isRunning) {
      this.#restartAt = Date.now() + BACK_OFF_MILLIS
      return this.#report("Running", { running: {} })
    }
    if (last !== undefined && this.resource.spec.restartPolicy === "Never") {
      const exitCode = (await last.ended).code ?? 137
      return this.#report(exitCode === 0 ? "Succeeded" : "Failed", { terminated: { exitCode } })
    }
    const reason = this.isHeld || Date.now() < this.#restartAt
      ? "CrashLoopBackOff"
      : await this.#start()
    if (reason) await this.#report(last ? "Running" : "Pending", { waiting: { reason } })
  }

  exec(command: ReadonlyArray<string>) {
    const target = [`--target=${this.programs[0]!.pid}`, "--net", "--mount", "--root", "--wd"]
    return spawn("nsenter", [...target, `--setuid=${USER}`, `--setgid=${USER}`, ...command], {
      env: this.#environment
    })
  }

  /** The network goes first, so that peers see no closed connection, as after a power cut. */
  async remove(): Promise<void> {
    this.link.detach()
    await this.programs[0]?.signal("SIGKILL")
  }

  /** Returns a reason if the container cannot start. */
  async #start(): Promise<string | undefined> {
    const { args = [], command = ["raftcache"], image, volumeMounts } = this.#container
    const { folder, images, network } = this.#kubelet
    if (!images.has(image)) return "ImagePullBackOff"
    const mounts = [
      ...["dist", "package.json"].map((name) =>
        `${images.get(image)}/${name}:/opt/raftcache/${name}:ro`
      ),
      `${process.execPath}:/opt/bin/node:ro`,
      `${network.hostsFile}:/etc/hosts:ro`
    ]
    for (const { mountPath, name, readOnly } of volumeMounts) {
      const source = await this.#folderOf(name)
      if (source === undefined) return "ContainerCreating"
      mounts.push(`${source}:${mountPath}:${readOnly ? "ro" : "rw"}`)
    }
    const environment = this.#environment = await this.#variables()
    const words = [...command, ...args].map((word: string) =>
      word.replace(/\$\((\w+)\)/g, (whole, name) => environment[name] ?? whole)
    )
    const announced = ["sh", "-c", `echo started; exec "$@"`, "sh", ...words]
    const program = new Program(
      ["netns", "exec", this.link.name, CONTAINER, `${folder}/root`, ...mounts, "--", ...announced],
      { command: "ip", environment }
    )
    await program.said(/^started$/m)
    this.programs.unshift(program)
    this.#restartAt = Date.now() + BACK_OFF_MILLIS
    const { livenessProbe, readinessProbe } = this.#container
    this.#isReady = readinessProbe === undefined
    this.#probe(program, readinessProbe, (passes) => this.#isReady = passes)
    this.#probe(program, livenessProbe, (passes) => passes || program.signal("SIGKILL"))
  }

  async #folderOf(volume: string): Promise<string | undefined> {
    const { persistentVolumeClaim, secret } = this.resource.spec.volumes.find((
      { name }: Resource
    ) => name === volume)
    if (secret === undefined) return this.#kubelet.folderOf(persistentVolumeClaim.claimName)
    const found = await this.#kubelet.get(`secrets/${secret.secretName}`)
    return found && writeSecret(found, this.#kubelet.folder)
  }

  async #variables(): Promise<Record<string, string>> {
    const variables = { ...IMAGE_VARIABLES }
    for (const { configMapRef } of this.#container.envFrom ?? []) {
      Object.assign(variables, (await this.#kubelet.get(`configmaps/${configMapRef.name}`))?.data)
    }
    for (const { name, value, valueFrom } of this.#container.env ?? []) {
      variables[name] = value ?? this.resource.metadata[valueFrom.fieldRef.fieldPath.split(".")[1]]
    }
    return variables
  }

  /** Sends one request of a probe of the container. */
  passes({ httpGet, timeoutSeconds }: Resource = this.#container.livenessProbe): Promise<boolean> {
    const port =
      this.#container.ports.find(({ name }: Resource) => name === httpGet.port).containerPort
    const url = `http://${formatAddress({ host: this.link.ip, port })}${httpGet.path}`
    return fetch(url, { signal: AbortSignal.timeout(timeoutSeconds * 1_000) }).then(
      ({ ok }) => ok,
      () => false
    )
  }

  #probe(program: Program, probe: Resource, onResult: (passes: boolean) => unknown): void {
    if (probe === undefined) return
    let failures = 0
    const timer = setInterval(async () => {
      failures = await this.passes(probe) ? 0 : failures + 1
      if (failures === 0 || failures >= probe.failureThreshold) onResult(failures === 0)
    }, probe.periodSeconds * 1_000)
    void program.ended.then(() => clearInterval(timer))
  }

  async #report(phase: string, state: object): Promise<void> {
    const { metadata: { name, namespace, uid }, spec } = this.resource
    const ready = this.isRunning && this.#isReady
    if (ready !== this.#readiness.ready) this.#readiness = { ready, since: new Date() }
    const own = { ready, state, restartCount: Math.max(0, this.programs.length - 1) }
    const status = {
      phase,
      podIP: this.link.ip,
      podIPs: [{ $patch: "replace" }, { ip: this.link.ip }],
      conditions: ["Ready", "ContainersReady"].map((type) => ({
        type,
        status: ready ? "True" : "False",
        lastTransitionTime: this.#readiness.since
      })),
      containerStatuses: spec.containers.map((each: Resource) => ({
        name: each.name,
        ...each === this.#container ? own : { ready: true, state: { running: {} } }
      }))
    }
    if (this.#reported === JSON.stringify(status)) return
    if (
      await api("PATCH", `namespaces/${namespace}/pods/${name}/status`, {
        metadata: { uid },
        status
      })
    ) {
      this.#reported = JSON.stringify(status)
    }
  }
}
