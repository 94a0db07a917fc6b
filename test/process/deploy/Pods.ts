/**
 * Does with deploy/kubernetes.yaml what a kubelet would do, with processes on loopback. Arguments,
 * variables and probes are those of the manifests. Only host names, ports and mounts are replaced.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import { freePorts, temporaryFolder } from "../Cluster.js"
import { eventually } from "../Eventually.js"
import { Program } from "../Program.js"
import { RespClient } from "../RespClient.js"

export const readDeployFile = (name: string): string =>
  readFileSync(new URL(`../../../deploy/${name}`, import.meta.url), "utf8")

const manifest = readDeployFile("kubernetes.yaml")

/** The first two groups of each match. The manifests have each item of a list on one line. */
const pairs = (text: string, pattern: RegExp): Record<string, string> =>
  Object.fromEntries(Array.from(text.matchAll(pattern), ([, key, value]) => [key, value]))

export const args = Array.from(manifest.matchAll(/^ +- (--\S+)$/gm), ([, argument]) => argument!)
const variables = pairs(manifest, /- \{ name: (\w+), value: (\S+) \}/g)
const fields = pairs(manifest, /- \{ name: (\w+), valueFrom: .* fieldPath: (\S+) /g)
const mounts = pairs(manifest, /- \{ name: (\w+), mountPath: ([^\s,]+)/g)
const containerPorts = pairs(manifest, /- \{ name: (\w+), containerPort: (\d+) /g)
const probePaths = pairs(manifest, /(\w+)Probe:\s+httpGet: \{ path: (\S+), port: http \}/g)
const firstStart = pairs(readDeployFile("kubernetes-first-start.yaml"), /^ +([A-Z_]+): (\S+)$/gm)

const PORTS = Object.values(containerPorts)
const PODS_LIMIT = 5
const PASSWORD = "the password of clients"

export class Pods {
  /** Whether the ConfigMap of kubernetes-first-start.yaml exists. */
  isFirstStart = true
  /** The `command` of new pods, which replaces the entry point of the image. */
  command: ReadonlyArray<string> = []
  readonly #folder = temporaryFolder()
  readonly #ports: ReadonlyArray<number>
  readonly #programs = new Map<number, Program>()

  private constructor(ports: ReadonlyArray<number>) {
    this.#ports = ports
    const secrets = Path.join(this.#folder, "secrets")
    mkdirSync(secrets)
    writeFileSync(Path.join(secrets, "password"), PASSWORD, { mode: 0o440 })
    writeFileSync(Path.join(secrets, "cluster-secret"), "0123456789abcdef".repeat(4), {
      mode: 0o440
    })
  }

  static async make(): Promise<Pods> {
    return new Pods(await freePorts(PODS_LIMIT * PORTS.length))
  }

  removeFromSecret(key: string): void {
    rmSync(Path.join(this.#folder, "secrets", key))
  }

  /** Starts the container of a pod. Its volume is created like a new file system of ext4. */
  start(pod: number): Program {
    mkdirSync(Path.join(this.volume(pod), "lost+found"), { recursive: true })
    const environment = this.environment(pod)
    const words = args.map((argument) =>
      this.translate(pod, argument.replace(/\$\((\w+)\)/g, (_, name) => environment[name]!))
    )
    const [command, ...first] = this.command.map((word) =>
      word.replace(/(\d+), '0\.0\.0\.0'/, (_, port) => `${this.#port(pod, port)}, '127.0.0.1'`)
    )
    const program = new Program([...first, ...words], { environment, ...command && { command } })
    this.#programs.set(pod, program)
    return program
  }

  async stop(pod: number): Promise<void> {
    await this.#programs.get(pod)?.signal("SIGTERM")
  }

  /** Deletes the pod and its volume. */
  async destroy(pod: number): Promise<void> {
    await this.#programs.get(pod)!.signal("SIGKILL")
    rmSync(this.volume(pod), { recursive: true })
  }

  /** `kubectl exec POD -- raftcache ...`, for a command that asks the pod's node. */
  async exec(pod: number, ...words: ReadonlyArray<string>): Promise<string> {
    const at = ["--at", `127.0.0.1:${this.#port(pod, "6379")}`]
    const program = new Program([...words, ...at], { environment: this.environment(pod) })
    if ((await program.ended).code !== 0) throw new Error(program.output)
    return program.standardOutput
  }

  async passes(pod: number, probe: "liveness" | "readiness"): Promise<boolean> {
    const url = `http://127.0.0.1:${this.#port(pod, containerPorts["http"]!)}${probePaths[probe]}`
    return fetch(url).then(({ ok }) => ok, () => false)
  }

  async ready(...pods: ReadonlyArray<number>): Promise<void> {
    for (const pod of pods) {
      await eventually(
        async () => await this.passes(pod, "readiness") || undefined,
        () => [`raftcache-${pod} is not ready`, this.#programs.get(pod)!.output]
      )
    }
  }

  async send(pod: number, ...command: ReadonlyArray<string>): Promise<unknown> {
    const client = await RespClient.connect(this.#port(pod, containerPorts["redis"]!))
    await client.send("AUTH", PASSWORD)
    return client.send(...command).finally(() => client.close())
  }

  volume(pod: number): string {
    return Path.join(this.#folder, `data-${pod}`)
  }

  environment(pod: number): Record<string, string> {
    const metadata: Record<string, string> = {
      "metadata.name": `raftcache-${pod}`,
      "metadata.namespace": "default"
    }
    return Object.fromEntries([
      ...Object.entries(fields).map(([name, path]) => [name, metadata[path]]),
      ...Object.entries({ ...variables, ...this.isFirstStart ? firstStart : {} })
        .map(([name, value]) => [name, this.translate(pod, value)])
    ])
  }

  /** Replaces the addresses and paths that a pod has by those of this machine. */
  translate(pod: number, text: string): string {
    const translated = text
      .replace(mounts["data"]!, this.volume(pod))
      .replace(mounts["secrets"]!, Path.join(this.#folder, "secrets"))
      .replace(
        /(?:0\.0\.0\.0|raftcache-(\d)\.raftcache-peers(?:\.default\.svc)?):(\d+)/g,
        (_, other = pod, port) => `127.0.0.1:${this.#port(Number(other), port)}`
      )
    if (/(?<!127\.0\.0\.1):\d/.test(translated)) throw new Error(`no pod has an address in ${text}`)
    return translated
  }

  #port(pod: number, containerPort: string): number {
    return this.#ports[pod * PORTS.length + PORTS.indexOf(containerPort)]!
  }
}
