/**
 * The stored form of what Next.js caches: a line of JSON, and then the bytes of the fields that are
 * long or binary. Other versions of Node.js and of this package must be able to read it.
 */
import type { Moment } from "./Marks.ts"

/** A field may be bytes, a `Map` of bytes by name, or anything that JSON can store. */
export type Fields = Readonly<Record<string, unknown>>

export interface Entry {
  readonly born: Moment
  readonly tags: ReadonlyArray<string>
  /** What Next.js needs beside the value. */
  readonly about: Fields
  readonly fields: Fields | null
}

/** How a field is stored after the line: its kind, and the length of each of its parts. */
type Stored =
  | [name: string, kind: "text" | "bytes", length: number]
  | [name: string, kind: "map", lengths: Array<[string, number]>]

type Line = [version: 1, Entry, Array<Stored>]

const NEWLINE = 0x0a

/** JSON takes longer for a longer text than UTF-8 does. */
const SHORT_CHARACTERS = 256

const isBytes = (value: unknown): value is Uint8Array => ArrayBuffer.isView(value)

export const encode = (entry: Entry): Uint8Array => {
  const parts: Array<Uint8Array> = []
  const add = (bytes: Uint8Array): number => parts[parts.push(bytes) - 1]!.length
  const stored: Array<Stored> = []
  const plain = Object.entries(entry.fields ?? {}).filter(([name, value]) => {
    if (isBytes(value)) stored.push([name, "bytes", add(value)])
    else if (value instanceof Map) {
      stored.push([name, "map", Array.from(value, ([key, bytes]) => [key, add(bytes)])])
    } else if (typeof value === "string" && value.length > SHORT_CHARACTERS) {
      stored.push([name, "text", add(Buffer.from(value))])
    } else return true
    return false
  })
  const line: Line = [1, { ...entry, fields: entry.fields && Object.fromEntries(plain) }, stored]
  return Buffer.concat([Buffer.from(`${JSON.stringify(line)}\n`), ...parts])
}

/** Throws for anything that `encode` has not made. The result shares no memory with `payload`. */
export const decode = (payload: Uint8Array): Entry => {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length)
  let at = bytes.indexOf(NEWLINE) + 1
  const [version, entry, stored]: Line = JSON.parse(bytes.toString("utf8", 0, at))
  const next = (length: number): Buffer => bytes.subarray(at, at += length)
  const fields = entry.fields as Record<string, unknown>
  for (const field of stored) {
    fields[field[0]] = field[1] === "map"
      ? new Map(field[2].map(([key, length]) => [key, Buffer.from(next(length))]))
      : field[1] === "text"
      ? next(field[2]).toString()
      : Buffer.from(next(field[2]))
  }
  const isWhole = version === 1 && at === bytes.length && typeof entry.born.time === "number" &&
    entry.tags.every((tag) => typeof tag === "string")
  if (!isWhole) {
    throw new Error("the entry is corrupt, or was stored by a later version of raftcache/next")
  }
  return entry
}
