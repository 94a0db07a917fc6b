/** The error of a program whose process is gone. */

/**
 * The process in which a program ran has crashed or was stopped before the program had ended.
 *
 * ```ts
 * const placed = cluster.on("web", () => placeOrder(cluster.url))
 * await cluster.crash("web")
 * await assert.rejects(placed, ProcessEnded)
 * ```
 */
export class ProcessEnded extends Error {
  override readonly name = "ProcessEnded"
  /** The name of the machine. */
  readonly node: string

  constructor(node: string) {
    super(`the process of ${node} has ended`)
    this.node = node
  }
}
