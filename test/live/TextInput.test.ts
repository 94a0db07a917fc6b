import { describe, expect, it } from "vitest"
import * as TextInput from "../../src/live/TextInput.ts"

const TEXT = "pässword\t🔑\r\n"

describe("text input", () => {
  it.each([TEXT, "", "a"])("is %j in UTF-8, with or without a byte-order mark", (text) => {
    expect(TextInput.decode(Buffer.from(text))).toBe(text)
    expect(TextInput.decode(Buffer.from(`\ufeff${text}`))).toBe(text)
  })

  it.each([
    ["UTF-16 of PowerShell", Buffer.from(`\ufeff${TEXT}`, "utf16le")],
    ["big-endian UTF-16", Buffer.from(`\ufeff${TEXT}`, "utf16le").swap16()],
    ["UTF-16 without a byte-order mark", Buffer.from("password\r\n", "utf16le")],
    ["big-endian UTF-16 without a byte-order mark", Buffer.from("password", "utf16le").swap16()],
    ["Latin-1", Buffer.from("pässword", "latin1")]
  ])("is refused in %s", (_, bytes) => {
    expect(() => TextInput.decode(bytes)).toThrow("Save it as UTF-8")
  })
})
