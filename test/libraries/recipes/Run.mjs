import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"
import { unshare } from "../../chaos/Unshare.mjs"

export const LIMIT_MILLIS = 600_000

/**
 * Runs scenario.mjs, and returns the result of each client. Rejects if a client does not work
 * again, never settles a write, or ends its process.
 *
 * - `fault` is a key of `FAULTS`, and `millis` its duration, if it has one.
 * - `flags` are for the nodes, which may have a `password`. `main` is another program for them.
 * - `programs` is what Languages.mjs has built. Of these, only redis-py runs without
 *   `hasAllLanguages`.
 * - `pauseMillis` is the time between two writes.
 * - `isBounded` applies the manual's `within`.
 * - `proxy` is a configuration file of HAProxy. The clients then get only its URL, and use no
 *   recipe. The run also rejects if the proxy closes the connections to a node that runs.
 * - `isAtFollower` moves the leadership away from the clients' node before the fault.
 */
export const run = async (scenario) => {
  const words = [
    process.execPath,
    join(import.meta.dirname, "scenario.mjs"),
    JSON.stringify(scenario)
  ]
  const limit = { timeout: LIMIT_MILLIS, killSignal: "SIGKILL", maxBuffer: Infinity }
  const { stdout } = await promisify(execFile)("unshare", [...unshare, ...words], limit)
  return JSON.parse(stdout)
}
