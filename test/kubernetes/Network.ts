/**
 * A bridge, a network namespace with a new address for each pod, and a hosts file in place of DNS.
 */
import { execSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import type { Resource } from "./Api.ts"

/** The file is mounted, so it is overwritten in place. With a fixed size, it is never empty. */
const HOSTS_BYTES = 2_048

export class Network {
  readonly hostsFile: string
  readonly #bridge: string
  readonly #prefix: string
  readonly #suffix: string
  #count = 1

  /** `id` is a unique number of 16 bits. */
  constructor(folder: string, id: number, isIpv6: boolean) {
    this.hostsFile = `${folder}/hosts`
    this.#bridge = `b${id}`
    this.#prefix = isIpv6 ? `fd00:${id.toString(16)}::` : `10.${id >> 8}.${id & 255}.`
    this.#suffix = isIpv6 ? "/64 nodad" : "/24"
    writeFileSync(this.hostsFile, "")
    execSync(`ip link add ${this.#bridge} up address 02:00:00:00:00:01 type bridge &&
      ip address add ${this.#prefix}1${this.#suffix} dev ${this.#bridge}`)
  }

  attach() {
    const [name, ip] = [`${this.#bridge}-${++this.#count}`, `${this.#prefix}${this.#count}`]
    execSync(`set -e; ip netns add ${name}
      ip link add ${name} up master ${this.#bridge} type veth peer name eth0 netns ${name}
      ip -n ${name} address add ${ip}${this.#suffix} dev eth0
      ip -n ${name} link set eth0 up; ip -n ${name} link set lo up`)
    return { name, ip, detach: () => execSync(`ip link delete ${name} && ip netns delete ${name}`) }
  }

  publish(pods: ReadonlyArray<Resource>): void {
    const lines = pods.filter(({ spec, status }) => spec.subdomain && status.podIP)
      .map(({ metadata, spec, status }) => {
        const name = `${spec.hostname}.${spec.subdomain}`
        return `${status.podIP} ${name} ${name}.${metadata.namespace}.svc\n`
      })
    writeFileSync(this.hostsFile, lines.join("").padEnd(HOSTS_BYTES, "\n"), { flag: "r+" })
  }

  close(): void {
    execSync(`ip link delete ${this.#bridge}`)
  }
}
