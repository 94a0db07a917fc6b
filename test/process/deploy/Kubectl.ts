/**
 * A shell in which `kubectl` acts on `Pods`. The command sends its arguments to this process, and
 * runs the shell code that it gets back. It knows only the calls of the manual and of rescue.sh.
 */
import { once } from "node:events"
import { symlinkSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import * as Path from "node:path"
import { json } from "node:stream/consumers"
import { temporaryFolder } from "../Cluster.js"
import { eventually } from "../Eventually.js"
import { MAIN, Program } from "../Program.js"
import { args, readDeployFile } from "./Pods.js"
import type { Pods } from "./Pods.js"

const KUBECTL = `#!/bin/sh
code=$(node -e 'const request = http.request(process.env.API, { method: "POST" })
  request.on("response", (response) => response.pipe(process.stdout))
  request.end(JSON.stringify(process.argv.slice(1)))' -- "$@" </dev/null) && eval "$code"`

const JOB = /- \|\n([^]*?)\n +resources:/.exec(readDeployFile("kubernetes-backup.yaml"))![1]!

/** Calls about objects that need no counterpart here. */
const WITHOUT_EFFECT =
  /^(apply -f deploy\/kubernetes-backup|(wait|delete) (job|pod) raftcache-backup)|observedGeneration/

const quote = (words: ReadonlyArray<string>): string =>
  words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ")

export class Kubectl {
  /** The working folder of the operator. */
  readonly folder = temporaryFolder()
  /** The volume of the CronJob. */
  readonly backups = temporaryFolder()
  /** Calls that match fail, as if the API server were unreachable. */
  failing: RegExp | undefined
  readonly #pods: Pods
  readonly #replicas: ReadonlyArray<number>
  /** The command with which the current pods were created. */
  #command = ""

  constructor(pods: Pods, replicas: ReadonlyArray<number>) {
    this.#pods = pods
    this.#replicas = replicas
    writeFileSync(Path.join(this.folder, "kubectl"), KUBECTL, { mode: 0o700 })
    symlinkSync(MAIN, Path.join(this.folder, "raftcache"))
    symlinkSync(Path.join(MAIN, "../../deploy"), Path.join(this.folder, "deploy"))
  }

  /** Runs the lines, and returns their output. Fails at the first line that fails. */
  async run(...lines: ReadonlyArray<string>): Promise<string> {
    const server = createServer(async (request, response) => {
      const code = await this.#answer(await json(request) as Array<string>)
        .catch((error) => `echo ${quote([String(error)])} >&2; exit 1`)
      response.end(code)
    }).listen(0, "127.0.0.1")
    await once(server, "listening")
    const shell = new Program(["-ec", lines.join("\n")], {
      command: "sh",
      workingFolder: this.folder,
      environment: {
        API: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        PATH: `${this.folder}:${process.env["PATH"]}`
      }
    })
    const { code } = await shell.ended
    server.close()
    if (code !== 0) throw new Error(shell.output)
    return shell.output
  }

  async #answer(words: ReadonlyArray<string>): Promise<string> {
    const call = words.join(" ")
    const pods = this.#pods
    if (this.failing?.test(call)) throw new Error("the API server is unreachable")
    if (words[0] === "get") return quote(["echo", await this.#get(call)])
    if (words[0] === "exec") {
      const dashes = words.indexOf("--")
      const input = words.includes("--stdin") ? "" : " </dev/null"
      return this.#inPod(words[dashes - 1]!, words.slice(dashes + 1)) + input
    }
    if (call.endsWith("--from cronjob/raftcache-backup")) {
      return this.#inPod("job", ["sh", "-ec", JOB])
    }
    if (call.startsWith("delete configmap raftcache-first-start ")) pods.isFirstStart = false
    else if (call.startsWith("patch statefulset raftcache ")) {
      pods.command = JSON.parse(words.at(-1)!).spec.template.spec.containers[0].command ?? []
    } else if (call.startsWith("delete pods ")) await this.#replacePods()
    else if (call.includes("readyReplicas=")) await pods.ready(...this.#replicas)
    else if (!WITHOUT_EFFECT.test(call)) throw new Error(`unknown call: kubectl ${call}`)
    return ""
  }

  async #get(call: string): Promise<string> {
    if (call.startsWith("get pod ")) return `Running ${this.#command}`
    if (call.endsWith(".replicas}")) return String(this.#replicas.length)
    if (call.endsWith(".args}")) return JSON.stringify(args)
    if (call.endsWith(".command[0]}")) return this.#pods.command[0] ?? ""
    if (!call.endsWith(".readyReplicas}")) throw new Error(`unknown call: kubectl ${call}`)
    const ready = await Promise.all(
      this.#replicas.map((pod) => this.#pods.passes(pod, "readiness"))
    )
    return String(ready.filter(Boolean).length || "")
  }

  async #replacePods(): Promise<void> {
    await Promise.all(this.#replicas.map((pod) => this.#pods.stop(pod)))
    this.#command = this.#pods.command[0] ?? ""
    await Promise.all(this.#replicas.map((pod) => {
      const program = this.#pods.start(pod)
      const isAlive = async () => await this.#pods.passes(pod, "liveness") || undefined
      return eventually(isAlive, () => [program.output])
    }))
  }

  /** The shell code that runs a command in a pod of the StatefulSet, or in a pod with the backups. */
  #inPod(name: string, command: ReadonlyArray<string>): string {
    const ordinal = /^raftcache-(\d)$/.exec(name)?.[1]
    const pod = Number(ordinal ?? 0)
    const translate = (text: string) =>
      this.#pods.translate(pod, text).replace("/backups", this.backups)
    const variables = ordinal === undefined
      ? {}
      : { ...this.#pods.environment(pod), RAFTCACHE_AT: translate("0.0.0.0:6379") }
    const assignments = Object.entries(variables).map((pair) => pair.join("="))
    return quote(["env", ...assignments, ...command.map(translate)])
  }
}
