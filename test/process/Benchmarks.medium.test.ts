import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterEach, assert, it } from "vitest"
import { cleanUp, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

const PROGRAMS = ["etcd", "etcdctl", "redis-benchmark", "redis-server"]

afterEach(cleanUp)

it.skipIf(process.platform === "win32").each([
  ["bench", "etcdctl"],
  ["kills", "etcdctl"],
  ["values", "etcd"],
  ["reads", "redis-benchmark"]
])("the benchmark %s names %s if that is missing", async (name, missing) => {
  const PATH = temporaryFolder()
  // The other programs do nothing, so a benchmark that begins to measure fails for another reason.
  for (const other of PROGRAMS.filter((each) => each !== missing)) {
    writeFileSync(join(PATH, other), "#!/bin/sh\n", { mode: 0o755 })
  }
  const script = join(import.meta.dirname, `../bench/${name}.mjs`)
  const program = new Program([], { script, environment: { PATH } })
  assert.strictEqual((await program.ended).code, 1)
  assert.include(program.output, `This benchmark needs ${missing}, which is not on the PATH`)
})
