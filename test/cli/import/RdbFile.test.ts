/** How `--from` tells a file from an address. */
import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { parseSource } from "../../../src/cli/import/RdbFile.ts"

describe("the source of an import", () => {
  it.each(["a:1", "dump.rdb:6379", "redis://dump.rdb", "[::1]:1"])("is the address %s", (text) => {
    assert.isObject(Result.getOrThrow(parseSource(text)))
  })

  it.each(["dump.rdb", "backup", "-", "./a:1", "/home/a@b/dump", "10:00.rdb"])(
    "is the file %s",
    (text) => assert.strictEqual(Result.getOrThrow(parseSource(text)), text)
  )

  it.each([
    "C:\\dump",
    "c:/dump",
    "D:\\6379",
    "C:\\Users\\ann@work\\My Files\\day=1",
    "\\\\?\\C:\\dump",
    "\\\\server@SSL\\share\\dump"
  ])("is the file %s of Windows", (text) => {
    assert.strictEqual(Result.getOrThrow(parseSource(text)), text)
  })

  it.each([
    "u:/secret@a:1",
    "redis://u:secret@a:x.rdb",
    "u:secret@a:1",
    "//u:secret@a:1",
    "password=secret"
  ])(
    "is refused as %s, without showing the password",
    (text) => assert.notInclude(Result.getOrThrow(Result.flip(parseSource(text))), "secret")
  )
})
