/** A misread path must not make a node start empty. */
import { afterEach, describe, expect, it } from "@effect/vitest"
import { Result } from "effect"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import * as CommandFlags from "../../../src/cli/CommandFlags.ts"
import * as Flags from "../../../src/cli/Flags.ts"
import * as NodeOptions from "../../../src/live/NodeOptions.ts"
import * as DataFolder from "../../../src/node/log/DataFolder.ts"
import { cleanUp, temporaryFolder } from "../../process/Cluster.ts"

afterEach(cleanUp)

const ofFlag = (table: Flags.Table, name: string) => (path: string) =>
  Result.mapBoth(Flags.peek({ [name]: table[name]! }, new Map([[name, [path]]])), {
    onFailure: ({ message }) => message,
    onSuccess: (values) => values[name]
  })

const READERS: Record<string, (path: string) => Result.Result<unknown, string>> = {
  "an embedded node": (data) =>
    Result.map(
      NodeOptions.validate({ id: "n1", peers: "n1=a:1", data }, "open"),
      ({ options }) => options.data
    ),
  "a node": ofFlag(CommandFlags.node, "data"),
  "dev": ofFlag(CommandFlags.dev, "data"),
  "restore": ofFlag(CommandFlags.restore, "data"),
  "recover": ofFlag(CommandFlags.recover, "to")
}

const withData = (path: string): string => {
  mkdirSync(path, { recursive: true })
  writeFileSync(join(path, DataFolder.FILE), "")
  return path
}

describe.each(Object.keys(READERS))("the data folder of %s", (reader) => {
  const read = (path: string) => Result.merge(READERS[reader]!(path))

  it.each([
    ["DATA\r", "line break"],
    ["DATA\r/n1", "line break"],
    [`"DATA"`, "quotes"],
    [`'DATA'/n1`, "quotes"],
    [" DATA", "space"],
    ["DATA # see docs/deployment.md", "comment"],
    ["DATA/${NODE}", "nothing has replaced"],
    ["$STATE_DIRECTORY/n1", "nothing has replaced"],
    ["DATA/node-$id", "nothing has replaced"],
    ["DATA/n-${ID:-n1}", "nothing has replaced"],
    ["undefined/n1", "nothing has replaced"],
    ["~/data", "only a shell"]
  ])("is not created as %j", (path, doubt) => {
    expect(read(path.replace("DATA", join(temporaryFolder(), "data"))))
      .toMatch(new RegExp(`is not created, because .*${doubt}`))
  })

  it("may have a doubtful name if it exists, and may be new within such a folder", () => {
    const path = join(temporaryFolder(), "disk #2")
    mkdirSync(path)
    expect([read(path), read(join(path, "data/n1"))]).toEqual([path, join(path, "data/n1")])
  })

  it("is refused if it exists without data, beside the folder that was meant", () => {
    const path = `${withData(join(temporaryFolder(), "data"))}\r`
    mkdirSync(path)
    expect(read(path)).toMatch(/data\\r" has no data, but .*data has/)
    expect(read(withData(path))).toBe(path)
  })
})
