import { describe, expect, it } from "@effect/vitest"
import { shaped } from "../../../src/kv/commands/Shape.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Commands from "../../../src/redis/commands/Commands.ts"

describe("the common shape", () => {
  it("has every field of every command, in the same order", () => {
    const fields = Object.keys(shaped({}))
    const subcommands = Commands.all.flatMap(({ subcommands = [] }) => subcommands)
    for (const command of [...CommandTable.all, ...Commands.all, ...subcommands]) {
      expect([command.name, ...Object.keys(command)]).toEqual([command.name, ...fields])
    }
  })
})
