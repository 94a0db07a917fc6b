/** The help of each command. */
import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import * as CommandFlags from "../../src/cli/CommandFlags.ts"
import * as Flags from "../../src/cli/Flags.ts"
import * as Help from "../../src/cli/Help.ts"

const COLUMNS = 80
/** About two screens. */
const LINES = 143

const specs: Readonly<Record<string, Flags.Table>> = {
  node: CommandFlags.node,
  dev: CommandFlags.dev,
  status: CommandFlags.operate,
  members: CommandFlags.operate,
  transfer: CommandFlags.operate,
  snapshot: CommandFlags.operate,
  keys: CommandFlags.operate,
  locks: CommandFlags.operate,
  backup: CommandFlags.operate,
  export: CommandFlags.operate,
  restore: CommandFlags.restore,
  import: CommandFlags.importing,
  "hash-password": {},
  doctor: CommandFlags.doctor,
  "reset-time": CommandFlags.operate,
  wal: CommandFlags.wal,
  recover: CommandFlags.recover,
  sim: CommandFlags.sim,
  demo: CommandFlags.demo
}

/** The commands of the examples, without what a shell adds. */
const examples = (text: string): ReadonlyArray<ReadonlyArray<string>> =>
  text.slice(text.indexOf("\nExample")).replaceAll("\\\n", "").split("\n")
    .filter((line) => line.startsWith("  raftcache "))
    .map((line) => line.trim().split(/\s+/).slice(1))

describe("the help", () => {
  it("has a text for each command", () => {
    assert.sameMembers(Object.keys(Help.texts), Object.keys(specs))
  })

  it.each(Object.keys(specs))("shows an example of %s that its command line accepts", (name) => {
    const commands = examples(Help.texts[name]!)
    if (name !== "hash-password") assert.isNotEmpty(commands)
    for (const words of commands) {
      const parsed = Flags.parse(name === "node" ? words : words.slice(1), specs[name]!)
      assert.isTrue(Result.isSuccess(parsed), words.join(" "))
    }
  })

  it.each(Object.keys(specs))("lists the flags of %s", (name) => {
    const flags = Object.entries(Flags.byName(specs[name]!))
    assert.sameMembers(
      Help.texts[name]!.match(/(?<=^ {2}--)[a-z-]+/gm) ?? [],
      flags.flatMap(([flag, { help, isSecret }]) => help === undefined || isSecret ? [] : [flag])
    )
  })

  it("fits on a terminal", () => {
    for (const text of [...Object.values(Help.texts), Help.of([])]) {
      const lines = text.split("\n")
      assert.deepStrictEqual(lines.filter((line) => line.length > COLUMNS), [])
      assert.isAtMost(lines.length, LINES)
    }
  })

  it.each([
    [["--help"], "Run a cluster\n"],
    [["help"], "Run a cluster\n"],
    [["help", "nothing"], "Run a cluster\n"],
    [["members", "--help"], "raftcache members add"],
    [["members", "add", "--help"], "raftcache members add"],
    [["help", "members"], "raftcache members add"],
    [["help", "node"], "--election-timeout MS"],
    [["--id", "n1", "-h"], "--election-timeout MS"]
  ])("is about the command that is given: %j", (words, part) => {
    assert.include(Help.of(words), part)
  })
})
