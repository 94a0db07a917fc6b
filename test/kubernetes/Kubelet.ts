/** Stands in for the kubelets of several hosts, which run the pods of one new namespace. */
import { randomUUID } from "node:crypto"
import { mkdirSync } from "node:fs"
import type { Server } from "node:https"
import type { AddressInfo } from "node:net"
import * as Path from "node:path"
import { setTimeout } from "node:timers/promises"
import { VERSION } from "../../src/live/Version.ts"
import { temporaryFolder } from "../process/Cluster.ts"
import { MAIN } from "../process/Program.ts"
import type { Resource } from "./Api.ts"
import { api, list } from "./Api.ts"
import { serveExec } from "./Exec.ts"
import { Network } from "./Network.ts"
import { Pod } from "./Pod.ts"
import type { TopologyKey } from "./Volumes.ts"
import { provision, topologyOf, writeSecret } from "./Volumes.ts"

const ROUND_MILLIS = 500
const HEARTBEAT_MILLIS = 4_000
const CAPACITY = { cpu: "4", memory: "8Gi", pods: "20" }

export class Kubelet {
  readonly namespace = `test-${randomUUID().slice(0, 8)}`
  readonly folder = temporaryFolder()
  /** The package in each image that can be pulled. */
  readonly images = new Map([[`raftcache:${VERSION}`, Path.join(MAIN, "../..")]])
  /** The hosts that have power. */
  readonly hosts = new Set<string>()
  /** By name. */
  readonly pods = new Map<string, Pod>()
  /** The label in the node affinity of new volumes. */
  topologyKey: TopologyKey = "kubernetes.io/hostname"
  readonly network: Network
  readonly #server: Server
  readonly #port: number
  readonly #terminated = new WeakSet<Pod>()
  #loops: Promise<unknown> | undefined
  #isClosed = false

  private constructor(server: Server, isIpv6: boolean) {
    this.#server = server
    this.#port = (server.address() as AddressInfo).port
    this.network = new Network(this.folder, this.#port, isIpv6)
    mkdirSync(`${this.folder}/root`)
  }

  static async start(hosts: number, isIpv6: boolean): Promise<Kubelet> {
    const kubelet: Kubelet = new Kubelet(await serveExec((name) => kubelet.pods.get(name)), isIpv6)
    const { namespace } = kubelet
    await api("POST", "namespaces", {
      metadata: {
        name: namespace,
        labels: { "pod-security.kubernetes.io/enforce": "restricted" },
        annotations: { "scheduler.alpha.kubernetes.io/node-selector": `namespace=${namespace}` }
      }
    })
    for (let host = 0; host < hosts; host++) kubelet.hosts.add(`${namespace}-host-${host}`)
    kubelet.#loops = Promise.all([
      kubelet.#repeat(HEARTBEAT_MILLIS, () => kubelet.#heartbeat()),
      kubelet.#repeat(2 * ROUND_MILLIS, () => kubelet.updateVolumes()),
      kubelet.#repeat(ROUND_MILLIS, () => kubelet.#reconcile())
    ])
    return kubelet
  }

  get(path: string): Promise<Resource> {
    return api("GET", `namespaces/${this.namespace}/${path}`)
  }

  async folderOf(claim: string): Promise<string> {
    return `${this.folder}/${(await this.get(`persistentvolumeclaims/${claim}`)).spec.volumeName}`
  }

  async updateVolumes(): Promise<void> {
    await provision(this.namespace, this.folder, this.topologyKey)
    for (const secret of (await this.get("secrets")).items) writeSecret(secret, this.folder)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#loops
    for (const pod of this.pods.values()) await pod.remove()
    this.network.close()
    this.#server.close()
    await api("DELETE", `nodes?labelSelector=namespace=${this.namespace}`)
    await api("DELETE", `namespaces/${this.namespace}`)
  }

  async #repeat(millis: number, step: () => Promise<void>): Promise<void> {
    while (!this.#isClosed) await Promise.all([step(), setTimeout(millis)])
  }

  async #heartbeat(): Promise<void> {
    const status = {
      capacity: CAPACITY,
      addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
      daemonEndpoints: { kubeletEndpoint: { Port: this.#port } },
      conditions: [{ type: "Ready", status: "True", lastHeartbeatTime: new Date() }]
    }
    for (const name of this.hosts) {
      if (await api("PATCH", `nodes/${name}/status`, { status })) continue
      const labels = { ...topologyOf(name), namespace: this.namespace }
      await api("POST", "nodes", { metadata: { name, labels }, status })
    }
  }

  async #reconcile(): Promise<void> {
    const path = `namespaces/${this.namespace}/pods`
    const all = await list(path)
    this.network.publish(all)
    const own = all.filter(({ spec }) => this.hosts.has(spec.nodeName))
    for (const [name, pod] of this.pods) {
      if (own.some(({ metadata }) => metadata.uid === pod.resource.metadata.uid)) continue
      await pod.remove()
      this.pods.delete(name)
    }
    await Promise.all(own.map(async (resource) => {
      const { deletionGracePeriodSeconds, deletionTimestamp, name, uid } = resource.metadata
      const pod = this.pods.getOrInsertComputed(name, () => new Pod(this, resource))
      if (deletionTimestamp === undefined) await pod.reconcile()
      else if (!pod.isRunning) {
        await api("DELETE", `${path}/${name}`, { gracePeriodSeconds: 0, preconditions: { uid } })
      } else if (!this.#terminated.has(pod)) {
        this.#terminated.add(pod)
        const program = pod.programs[0]!
        void program.signal("SIGTERM")
        void setTimeout(1_000 * deletionGracePeriodSeconds).then(() => program.signal("SIGKILL"))
      }
    }))
  }
}
