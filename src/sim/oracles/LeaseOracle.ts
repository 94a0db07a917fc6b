/**
 * Checks the guarantees of application leases, and of cached values that one process computes for
 * all others (cache/locks). The holder of a lease must be told to stop before the next holder
 * begins. No program may get a value that was computed before the key was invalidated.
 */
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"

interface Working {
  readonly node: number
  readonly name: string
  readonly token: number
}

export class LeaseOracle {
  readonly #world: World
  /**
   * Whether the process of a node is running. A paused process does not count, because it cannot be
   * told to stop.
   */
  readonly #isRunning: (node: number) => boolean
  readonly #working = new Set<Working>()
  /** By name of the lease: the highest fencing token of all holders so far. */
  readonly #tokens = new Map<string, number>()
  /**
   * By key: the version of the data from which the key's value is computed. Each change of the data
   * increases it.
   */
  readonly #versions = new Map<string, number>()
  /**
   * By key: the version of the source data at the key's newest acknowledged invalidation. Later
   * requests must not get a value that was computed from an older version.
   */
  readonly #invalidated = new Map<string, number>()
  readonly #nameOf: (node: number) => string

  /** `nameOf` names the machines, if they are not those of the nodes. */
  constructor(world: World, isRunning: (node: number) => boolean, nameOf = nodeId) {
    this.#nameOf = nameOf
    this.#world = world
    this.#isRunning = isRunning
  }

  /**
   * Called when a program begins to work with a lease. The returned function must be called when
   * the program has stopped.
   */
  began(node: number, name: string, token: number, permits: number): () => void {
    const holder = this.#nameOf(node)
    const others = [...this.#working].filter((each) =>
      each.name === name && this.#isRunning(each.node)
    )
    if (others.length >= permits) {
      const names = others.map((each) => this.#nameOf(each.node)).join(", ")
      this.#world.violate(
        "told-before-next",
        `${holder} begins to work with the lease ${name}, which is still in use on ${names}`
      )
    }
    const highest = this.#tokens.get(name) ?? 0
    if (permits === 1 && token <= highest) {
      this.#world.violate(
        "growing-tokens",
        `${holder} was granted the lease ${name} with token ${token}, although token ` +
          `${highest} was granted before`
      )
    }
    this.#tokens.set(name, Math.max(highest, token))
    const working = { node, name, token }
    this.#working.add(working)
    return () => void this.#working.delete(working)
  }

  /** Called when the process of a node has ended, and its programs with it. */
  ended(node: number): void {
    for (const each of this.#working) if (each.node === node) this.#working.delete(each)
  }

  /** The current version of the data from which the key's value is computed. */
  version(key: string): number {
    return this.#versions.get(key) ?? 0
  }

  /**
   * Changes the data from which the key's value is computed. The returned function must be called
   * when the invalidation of the key was acknowledged.
   */
  change(key: string): () => void {
    const version = this.version(key) + 1
    this.#versions.set(key, version)
    return () => {
      this.#invalidated.set(key, Math.max(version, this.#invalidated.get(key) ?? 0))
    }
  }

  /**
   * Called when a program asks for a value. The returned function must be called with the version
   * of the data from which the value was computed.
   */
  asked(node: number, key: string): (version: number) => void {
    const least = this.#invalidated.get(key) ?? 0
    return (version) => {
      if (version >= least) return
      this.#world.violate(
        "invalidation-wins",
        `${this.#nameOf(node)} was given version ${version} of ${key}, although an invalidation ` +
          `with version ${least} was acknowledged before it asked`
      )
    }
  }
}
