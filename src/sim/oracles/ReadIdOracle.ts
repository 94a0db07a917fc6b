/**
 * Checks the ids with which followers ask the leader for read indexes (thesis 6.4). A process must
 * not reuse the ids of earlier processes of its node. Otherwise a late reply to an old request
 * could answer a new one, with an index that is too low.
 */
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"

export class ReadIdOracle {
  readonly #world: World
  /** By node: the highest id that any of its processes has used. */
  readonly #highest: Array<number>
  /** By node: the highest id that was used before its current process started. */
  readonly #earlier: Array<number>

  constructor(world: World) {
    const { nodes } = world.scenario
    this.#world = world
    this.#highest = Array.from({ length: nodes }, () => 0)
    this.#earlier = this.#highest.slice()
  }

  started(node: number): void {
    this.#earlier[node] = this.#highest[node]!
  }

  /** The disk was replaced, so the node cannot know which ids it has used. */
  wiped(node: number): void {
    this.#highest[node] = 0
  }

  requested(node: number, id: number): void {
    this.#highest[node] = Math.max(this.#highest[node]!, id)
    if (id > this.#earlier[node]!) return
    this.#world.violate(
      "new-read-ids",
      `${nodeId(node)} requests a read index with the id ${id}, which one of its earlier ` +
        "processes may have used"
    )
  }
}
