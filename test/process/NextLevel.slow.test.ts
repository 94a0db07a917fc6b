/** The mechanism of feature levels, with a copy of the sources in which GETDEL is new at the next level. */
import { afterEach, assert, it } from "@effect/vitest"
import { cpSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import { VERSION_MAX } from "../../src/wire/Handshake.ts"
import { edited } from "../mutants/Mutant.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"

const ROOT = join(import.meta.dirname, "../..")

const NEXT = NEWEST + 1

const EDITS = [
  ["raft/FeatureLevel.ts", `NEWEST = ${NEWEST}`, `NEWEST = ${NEXT}`],
  ["wire/Handshake.ts", `VERSION_MAX = ${VERSION_MAX}`, `VERSION_MAX = ${VERSION_MAX + 1}`],
  ["wire/Handshake.ts", ", VERSION_MAX]", `, ${VERSION_MAX}, VERSION_MAX]`],
  [
    "kv/types/string/commands/StringCommands.ts",
    `deletes the key.",\n    {`,
    `deletes the key.", { featureLevel: ${NEXT},`
  ]
] as const

const nextProgram = (): string => {
  const folder = temporaryFolder()
  for (const name of ["src", "package.json"]) {
    cpSync(join(ROOT, name), join(folder, name), { recursive: true })
  }
  for (const [file, find, replace] of EDITS) {
    const edit = { id: file, title: "", source: "", file, find, replace }
    writeFileSync(join(folder, "src", file), edited(folder, edit))
  }
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"), "junction")
  return join(folder, "src/main.ts")
}

afterEach(cleanUp)

it(
  "the next level is held back, rolled back, and raised, and then excludes this build",
  async () => {
    const next = nextProgram()
    const cluster = await Cluster.start()
    const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
    const restart = async (node: Node, script: string | undefined, environment = {}) => {
      await node.end("SIGTERM")
      node.script = script
      await node.start({ environment })
      await cluster.compare()
    }
    const ask = (...words: Array<string>) => n1.ask((client) => client.send(...words))
    const refusal = new RegExp(`GETDEL needs feature level ${NEXT} .* n3 cannot execute`)
    assert.strictEqual(await ask("SET", "k", "v"), "OK")

    await n1.reaches(NEWEST)
    await restart(n1, next)
    await restart(n2, next)
    assert.match(JSON.stringify(await ask("GETDEL", "k")), refusal)
    await restart(n3, next, { RAFTCACHE_FEATURE_LEVEL: String(NEWEST) })
    assert.match(JSON.stringify(await ask("GETDEL", "k")), refusal)
    await restart(n2, undefined)
    await restart(n2, next)

    await restart(n3, next)
    await n1.program.said(new RegExp(`feature level ${NEXT}\\)`))
    await cluster.compare()
    assert.strictEqual(await ask("GETDEL", "k"), "v")

    await n3.end("SIGTERM")
    n3.script = undefined
    const refused = n3.launch()
    assert.strictEqual((await refused.ended).code, 1)
    assert.include(refused.output, `is at feature level ${NEXT}`)
  },
  300_000
)
