/**
 * Checks the promise of `cached`: a `get` that begins after an invalidation has returned gets no
 * value whose load began before that invalidation.
 */
import type { Key } from "../../kv/Key.js"
import type { World } from "../engine/World.js"
import { SLOWEST_CLOCK } from "./ClientOracle.js"

export interface Loaded {
  /** The number of invalidations that had begun before the load. */
  readonly version: number
  readonly key: Key
  readonly tags: ReadonlyArray<Key>
}

export class LoadOracle {
  version = 0
  readonly #world: World
  readonly #returned: Array<{ key: Key; version: number; micros: number }> = []

  constructor(world: World) {
    this.#world = world
  }

  /** Call the result when the invalidation of a value's or a tag's key was acknowledged. */
  invalidating(key: Key): () => void {
    const version = ++this.version
    return () => void this.#returned.push({ key, version, micros: this.#world.nowMicros })
  }

  /** Call the result with each value. `maxAgeMillis` is that of the near cache, or 0. */
  asked(who: string, maxAgeMillis: number): (wanted: Key, value: Loaded) => void {
    const fromMicros = this.#world.nowMicros - 1_000 * maxAgeMillis * SLOWEST_CLOCK
    const known = this.#returned.filter(({ micros }) => micros <= fromMicros)
    return (wanted, { key, tags, version }) => {
      const missed = known.find((each) =>
        each.version > version && [key, ...tags].includes(each.key)
      )
      if (key === wanted && missed === undefined) return
      const why = missed === undefined
        ? `it asked for ${wanted}`
        : `the invalidation ${missed.version} of ${missed.key} was acknowledged before it asked`
      this.#world.violate(
        "invalidation-wins",
        `${who} was given version ${version} of ${key}, although ${why}`
      )
    }
  }
}
