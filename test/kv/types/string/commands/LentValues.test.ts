/** GET lends the bytes of the store only to a reply that copies them at once. */
import { describe, expect, it } from "@effect/vitest"
import * as Command from "../../../../../src/contract/Command.ts"
import * as CommandTable from "../../../../../src/kv/CommandTable.ts"
import * as Layout from "../../../../../src/kv/memory/Layout.ts"
import { Writer } from "../../../../../src/wire/RespReply.ts"
import { Replica } from "../../Replica.ts"

describe("the reply to GET", () => {
  it("is not changed by a later write", () => {
    const replica = new Replica(Layout.standard)
    const words = Command.words("get", "key")
    for (const length of [1, 1_000, 16_300, 16_384, 100_000]) {
      const kept: Array<Uint8Array> = []
      const writer = new Writer()
      const keeper = { bulk: (value: Uint8Array) => void kept.push(value) } as Writer
      replica.run(`set key ${"a".repeat(length)}`)
      for (const reply of [writer, keeper]) {
        const context = { store: replica.store, index: 0, featureLevel: Infinity, reply, draw: 0 }
        CommandTable.find(words)!.run(words, context)
      }
      for (const write of ["setrange key 0 b", `set key ${"b".repeat(length)}`]) replica.run(write)
      const text = Buffer.concat([...writer.written(), ...kept]).toString()
      expect(text).toBe(`$${length}\r\n${"a".repeat(length)}\r\n${"a".repeat(length)}`)
    }
  })
})
