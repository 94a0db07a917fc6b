/**
 * `npm run chaos`: real processes, real TCP, real disks, and everything that goes wrong with them,
 * under clients whose histories must be linearizable. Exits with 1 if one is not.
 *
 *   npm run chaos -- [--short] [--seed N] [--operations N] [--json] [--lie] [--proxies]
 *   npm run chaos -- --judges [--judge NAME] [--connect] [--short] [--seed N] [--json] [--controls]
 *                    [--proxies]
 *   npm run chaos -- --shops [--short] [--seed N] [--controls] [--proxies]
 *   npm run chaos -- --outages [--short] [--seed N] [--proxies]
 *   npm run chaos -- --cut-holder [--proxies]
 *
 * `--operations` are to be acknowledged by each of the two clusters. `--lie` falsifies one answer:
 * then it must fail. `--proxies` is how it runs where namespaces are not permitted: on the loopback.
 * `--judges` tries the embedded API instead (judges/), with `--connect` in clients of three servers.
 * With `--controls`, each judge gets a cache with a defect, and the run fails unless each finds it.
 * `--shops` runs the example of a shop as many clients (Shops.ts), and `--outages` takes them
 * through a rolling restart and a time without a majority (Outages.ts). `--cut-holder` only cuts off
 * a follower that holds a read lease (CutHolder.ts).
 *
 * It runs in namespaces of its own (unshare): a network that nobody else sees, mounts that nobody
 * else sees, and processes that the kernel ends with the first of them, however that ends. No
 * privileges are needed where unprivileged user namespaces are permitted.
 */
import { spawn } from "node:child_process"
import { mkdtempDisposableSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { isPermitted, unshare } from "./Unshare.mjs"

const root = join(import.meta.dirname, "../..")

const PROXIES = "--proxies"

/** What these flags run instead of Main.ts. */
const PROGRAMS = {
  "--judges": "judges/Main.ts",
  "--shops": "Shops.ts",
  "--outages": "Outages.ts",
  "--cut-holder": "CutHolder.ts"
}

/** Resolves to the exit code. */
const run = (signalToEnd, program, words) =>
  new Promise((resolve) => {
    const child = spawn(program, words, { stdio: "inherit" })
    // Ended by its id: the namespaces, and all that lives in them, go with it.
    const end = () => child.kill(signalToEnd)
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, end)
    child.once("error", () => resolve(1))
    child.once("exit", (code) => resolve(code ?? 1))
  })

using folder = mkdtempDisposableSync(join(tmpdir(), "raftcache-chaos-"))
const program = PROGRAMS[process.argv.find((word) => Object.hasOwn(PROGRAMS, word))] ?? "Main.ts"
const words = [
  join(import.meta.dirname, program),
  join(root, "dist/main.js"),
  folder.path,
  ...process.argv.slice(2)
]
const hasNamespaces = !words.includes(PROXIES) && isPermitted()
if (!hasNamespaces) console.error("chaos: without namespaces, by proxies on the loopback")
process.exitCode = hasNamespaces
  ? await run("SIGKILL", "unshare", [...unshare, process.execPath, ...words])
  : await run("SIGTERM", process.execPath, [...words.filter((each) => each !== PROXIES), PROXIES])
