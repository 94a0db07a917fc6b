/**
 * The state machine of docs/examples/bank, in real processes whose leader is killed, and in
 * simulated ones.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { join } from "node:path"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

const scriptOf = (name: string): string =>
  join(import.meta.dirname, `../../docs/examples/bank/${name}.mjs`)

/** Number of transfers that a process makes before it prints a line. */
const STEP = 20

/** Resolves with the leader that the process knows when it has made some more transfers. */
const goOn = async (program: Program): Promise<string> => {
  const lines = program.output.match(/^\d+ transfers/gm)?.length ?? 0
  const next = new RegExp(
    `^${(lines + 2) * STEP} transfers, all invariants hold \\((n\\d) leads`,
    "m"
  )
  return (await program.said(next))[1]!
}

describe("the bank", () => {
  afterEach(cleanUp)

  it("keeps its invariants when the process of the leader is killed", async () => {
    const ports = await freePorts(3)
    const peers = ports.map((port, at) => `n${at + 1}=127.0.0.1:${port}`).join(",")
    const workingFolder = temporaryFolder()
    const start = (id: string) =>
      new Program([id, peers], { script: scriptOf("run"), workingFolder })
    const programs = new Map(["n1", "n2", "n3"].map((id) => [id, start(id)]))
    const [leader] = await Promise.all([...programs.values()].map(goOn))
    await programs.get(leader!)!.signal("SIGKILL")
    programs.delete(leader!)
    const [next] = await Promise.all([...programs.values()].map(goOn))
    assert.notStrictEqual(next, leader)
    programs.set(leader!, start(leader!))
    await Promise.all([...programs.values()].map(goOn))
    // `runMain` of Effect exits with 130 after an interruption.
    for (const program of programs.values()) {
      assert.strictEqual((await program.signal("SIGTERM")).code, 130, program.output)
    }
  })

  it("keeps its invariants on simulated clusters", async () => {
    const program = new Program(["2"], { script: scriptOf("check") })
    await program.said(/^2 clusters, \d+ transfers: all invariants hold/m)
  })
})
