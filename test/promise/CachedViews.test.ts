/** `cached` stores and returns the bytes of a view, and none of the memory around them. */
import { runInNewContext } from "node:vm"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import * as Formats from "../../src/cache/cached/formats/Formats.ts"
import type { RaftCache } from "../../src/promise/index.ts"
import { openMemory } from "../../src/promise/index.ts"

let cache: RaftCache
let caches = 0

beforeAll(async () => void (cache = await openMemory()))
afterAll(() => cache.close())

const OWN: Uint8Array = Uint8Array.from({ length: 16 }, (_, at) => at)

const CLASSES = Object.getOwnPropertyNames(globalThis)
  .filter((name) => /^(Big)?(Int|Uint|Float)\d+(Clamped)?Array$/.test(name))
  .concat("DataView", "Buffer")

const viewOf = (name: string, memory: ArrayBufferLike): ArrayBufferView => {
  new Uint8Array(memory).fill(255).set(OWN, 8)
  if (name === "Buffer") return Buffer.from(memory, 8, OWN.length)
  const View = Reflect.get(globalThis, name)
  return new View(memory, 8, OWN.length / (View.BYTES_PER_ELEMENT ?? 1))
}

const MEMORIES = [
  () => new ArrayBuffer(4_096),
  () => new ArrayBuffer(4_096, { maxByteLength: 8_192 }),
  () => new SharedArrayBuffer(4_096)
]

class Box {
  readonly content: unknown

  constructor(content: unknown) {
    this.content = content
  }
}

const types = {
  Box: { class: Box, encode: (box: Box) => box.content, decode: (each: unknown) => new Box(each) }
}

type Place = readonly [string, (view: unknown) => unknown, (whole: never) => unknown]

const PLACES: ReadonlyArray<Place> = [
  ["as the value", (view) => view, (view) => view],
  ["in rows", (view) => [1, 2, 3, 4, 5].map((id) => ({ id, view })), ([{ view }]: [never]) => view],
  ["as a key of a map", (view) => new Map([[view, 1]]), ([[view]]: [[never]]) => view],
  ["in a set", (view) => new Set([view]), ([view]: [never]) => view],
  ["in a class of types", (view) => new Box(view), ({ content }: Box) => content],
  ["in a value that is not stored", (view) => [view, Math.abs], ([view]: [never]) => view]
]

describe.each(PLACES)("a view %s", (_, wrap, open) => {
  it("comes back with its class and only its own bytes", async () => {
    for (
      const [name, memory] of CLASSES.flatMap((name) => MEMORIES.map((m) => [name, m] as const))
    ) {
      const [prefix, view] = [`${caches++}:`, viewOf(name, memory())]
      const load = () => wrap(view)
      const { get } = cache.cached({ prefix, ttl: "1h", types, load, onError: () => {} })
      for (const value of [await get(1), await get(1)]) {
        const back = open(value as never) as ArrayBufferView
        expect(back.constructor).toBe(view.constructor)
        expect(new Uint8Array(back.buffer)).toEqual(OWN)
      }
      expect((await cache.getEntry(`${prefix}1`))?.value.length ?? 0).toBeLessThan(400)
    }
  })
})

it("a codec decodes bytes that have their own memory", async () => {
  const codec = { encode: () => OWN, decode: (bytes: Uint8Array) => bytes }
  const { get } = cache.cached({ prefix: "codec:", ttl: "1h", codec, load: () => OWN })
  expect(new Uint8Array((await get(1)).buffer)).toEqual(OWN)
})

const { decode, encode } = Formats.of<unknown>({})

it.each<[string, unknown, unknown]>([
  ["is empty", [new Float32Array(4).subarray(4), Buffer.of()], [Float32Array.of(), Buffer.of()]],
  ["is of another realm", runInNewContext("Int16Array.of(1, 2).subarray(1)"), Int16Array.of(2)],
  ["covers shared memory", new Int16Array(new SharedArrayBuffer(2)), Int16Array.of(0)]
])("a view that %s is stored", (_, given, expected) => {
  expect(decode(encode(given))).toStrictEqual(expected)
})

it("views that cover the same buffer still share it", () => {
  const floats = Float32Array.of(1)
  const back = decode(encode([floats, new Int32Array(floats.buffer)])) as Array<ArrayBufferView>
  expect(back[0]!.buffer).toBe(back[1]!.buffer)
})

it("a view is stored in the form of 0.12.0, whose own views are still read", () => {
  const text = (memory: string, range: string) =>
    `[["Int16Array",1${range}],["ArrayBuffer","${memory}"]]`
  expect(Buffer.from(encode(Int16Array.of(1, 2).subarray(1)).payload).toString())
    .toBe(text("AgA=", ""))
  expect(decode({ format: "devalue", payload: Buffer.from(text("AQACAA==", ",2,1")) }))
    .toStrictEqual(Int16Array.of(2))
})
