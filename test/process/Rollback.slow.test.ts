/** "Rollback" of docs/upgrades.md: the way back to 0.7.0 after the feature level has risen. */
import { join } from "node:path"
import { afterEach, expect, it } from "vitest"
import { connect } from "../../src/promise/index.js"
import { into } from "./Backups.js"
import { cleanUp, Cluster, freePorts, Node, temporaryFolder } from "./Cluster.js"
import { someOfEachType } from "./Contents.js"
import { assertSame, LIBRARY } from "./Importing.js"
import { Program } from "./Program.js"
import * as ReleasedProgram from "./ReleasedProgram.js"

afterEach(cleanUp)

const at = ({ redisPort }: Node) => `127.0.0.1:${redisPort}`

it("an import and a restore keep the data, and tokens do not decrease", async (context) => {
  const old = { script: ReleasedProgram.build(context, "c4e1350b") }
  const codeOf = async (line: string, options = {}) =>
    (await new Program(line.split(" "), options).ended).code
  const upgraded = (await Cluster.start({ size: 1 })).nodes[0]!
  const source = await upgraded.connect()
  for (const command of someOfEachType(300)) await source.send(...command)
  await source.send("FUNCTION", "LOAD", LIBRARY)
  const sha = String(await source.send("SCRIPT", "LOAD", "return 1"))
  await using before = await connect(at(upgraded))
  const token = await before.lease.hold("job", (lease) => lease.token)
  const file = join(temporaryFolder(), "backup")
  expect(await codeOf(`backup ${file} --at ${at(upgraded)}`)).toBe(0)
  expect(await codeOf(`restore ${file} --check`, old)).toBe(1)

  const empty = (await Cluster.start({ size: 1, program: old })).nodes[0]!
  expect(await codeOf(`import --from ${at(upgraded)} --at ${at(empty)}`)).toBe(0)
  expect(await codeOf(`backup ${file} --at ${at(empty)}`, old)).toBe(0)
  const [[peerPort, redisPort], folder] = [await freePorts(2), temporaryFolder()]
  expect(await codeOf(`restore ${file} ${into(folder, peerPort).join(" ")}`, old)).toBe(0)
  const restored = new Node("n1", redisPort!, folder, ["--peers", `n1=127.0.0.1:${peerPort}`], old)
  await restored.start()

  const target = await restored.connect()
  await assertSame(source, target)
  expect(await target.send("FCALL", "one", "0")).toBe(1)
  expect(await target.send("SCRIPT", "EXISTS", sha)).toEqual([0])
  await using after = await connect(at(restored))
  expect(await after.lease.hold("job", (lease) => lease.token)).toBeGreaterThan(token)
})
