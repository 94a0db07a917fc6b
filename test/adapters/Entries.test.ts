import { expect, it } from "vitest"
import * as Entries from "../../src/adapters/next/Entries.ts"

const entry = {
  born: { epoch: "e", time: 7 },
  tags: ["a\nb"],
  about: { lastModified: 1.5 },
  fields: {
    html: "ü\n".repeat(200),
    status: 200,
    body: Buffer.from([0, 10, 255]),
    segments: new Map([["/", Buffer.from("root")], ["/empty", Buffer.alloc(0)]])
  }
}

it("gives back texts, bytes and maps of bytes, and a value of null", () => {
  for (const each of [entry, { ...entry, fields: null }]) {
    expect(Entries.decode(Entries.encode(each))).toEqual(each)
  }
})

it("reads the stored form of this version", () => {
  const line = `[1,{"born":{"time":7},"tags":["a"],"about":{},"fields":{}},[["body","bytes",2]]]`
  expect(Entries.decode(Buffer.from(`${line}\nok`)).fields).toEqual({ body: Buffer.from("ok") })
})

it("refuses an entry that is cut off anywhere, or is longer", () => {
  const bytes = Entries.encode(entry)
  for (let end = 0; end < bytes.length; end++) {
    expect(() => Entries.decode(bytes.subarray(0, end))).toThrow(/JSON|corrupt/)
  }
  expect(() => Entries.decode(Buffer.concat([bytes, Buffer.alloc(1)]))).toThrow(/corrupt/)
})
