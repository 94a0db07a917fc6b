/** Tells the application's log when a client cannot use a node, and when it has one again. */
import type { LogLevel } from "effect"
import type { Disconnect } from "./Connection.ts"

export type Log = (level: LogLevel.Severity, message: string) => void

export class ConnectionLog {
  readonly #log: Log
  /** What was told of each address since a node last worked. An outage repeats none of it. */
  readonly #told = new Map<string, Disconnect["reason"]>()

  constructor(log: Log = () => {}) {
    this.#log = log
  }

  left(address: string, { message, reason }: Disconnect, wasServing: boolean): void {
    if (this.#told.get(address) === reason) return
    const isLoss = wasServing && this.#told.size === 0
    this.#told.set(address, reason)
    if (reason === "Moving") return
    this.#log(
      reason === "Stopping" ? "Info" : "Warn",
      `${isLoss ? `disconnected from ${address}, reconnecting` : "cannot use a node"}: ${message}`
    )
  }

  /** The node has a leader, and serves this client. */
  found(address: string, node: string): void {
    if (this.#told.size === 0) return
    this.#told.clear()
    this.#log("Info", `connected to the node ${node} at ${address}`)
  }
}
