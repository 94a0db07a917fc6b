/** With the option `encode`, a collection holds values that its schema restores from JSON. */
import { afterAll, beforeAll, expect, expectTypeOf, it } from "vitest"
import type { Collection, RaftCache, Schema } from "../../src/promise/index.ts"
import { json, openMemory } from "../../src/promise/index.ts"

let cache: RaftCache

beforeAll(async () => void (cache = await openMemory()))
afterAll(() => cache.close())

interface Cart {
  readonly id: bigint
  readonly photo: Uint8Array
  readonly items: Map<string, number>
}

const schemaOf = <A>(decode: (data: never) => A): Schema<A> => ({
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (data) => ({ value: decode(data as never) })
  }
})

const encode = ({ id, items, photo }: Cart) => ({
  id: String(id),
  photo: Array.from(photo),
  items: [...items]
})

const Cart = schemaOf(({ id, items, photo }: ReturnType<typeof encode>): Cart => ({
  id: BigInt(id),
  photo: Uint8Array.from(photo),
  items: new Map(items)
}))

const cart: Cart = { id: 2n ** 60n, photo: Uint8Array.of(1, 2), items: new Map([["tea", 2]]) }

const isRefused = (request: Promise<unknown>, text: string) =>
  expect(request).rejects.toMatchObject({ code: "Invalid", message: expect.stringContaining(text) })

it.each<[string, (carts: Collection<Cart>) => Promise<unknown>]>([
  ["set", (carts) => carts.set("a", cart)],
  ["setIfAbsent", (carts) => carts.setIfAbsent("a", cart)],
  ["setMany", (carts) => carts.setMany([["a", cart]])],
  ["getOrSet", (carts) => carts.getOrSet("a", () => cart)],
  ["transaction", (carts) => cache.transaction((tx) => carts.in(tx).set("a", cart))],
  ["modify", async (carts) => {
    await carts.set("a", { ...cart, id: 0n })
    await carts.modify("a", (old) => ({ ...old, id: old.id + cart.id }))
  }]
])("%s stores the JSON of encode", async (name, write) => {
  const carts = cache.collection(Cart, { prefix: `${name}:`, encode })
  await write(carts)
  expect(await cache.get(`${name}:a`)).toBe(JSON.stringify(encode(cart)))
  expect(await carts.get("a")).toEqual(cart)
})

it("encode makes the data of the version that is written", async () => {
  const options = { prefix: "id:", version: 2, older: { 1: schemaOf<bigint>(BigInt) } }
  const Id = schemaOf(({ id }: { id: string }) => BigInt(id))
  const during = cache.collection(Id, { ...options, write: 1, encode: String })
  const after = cache.collection(Id, { ...options, encode: (id) => ({ id: id.toString() }) })
  expectTypeOf(during).toEqualTypeOf<Collection<bigint>>()
  await Promise.all([during.set("a", 1n), after.set("b", 2n)])
  expect(await cache.getMany(["id:a", "id:b"])).toEqual([`"1"`, `2;{"id":"2"}`])
  expect([await after.get("a"), await during.get("b")]).toEqual([1n, 2n])
})

it("a value is refused if its schema does not reverse encode", async () => {
  const carts = cache.collection(json<Cart>(), { prefix: "", encode })
  await isRefused(carts.set("a", cart), "the field id is a bigint")
})

it("a value may have a cycle that its schema restores", async () => {
  const loop = (): object => {
    const node = { next: {} }
    return node.next = node
  }
  await cache.collection(schemaOf(loop), { prefix: "loop:", encode: () => 1 }).set("a", loop())
})

it("an encode that throws, or is no function, fails the write", async () => {
  const withEncode = (encode: unknown) => cache.collection(Cart, { prefix: "", encode } as never)
  await isRefused(withEncode(() => BigInt("x")).set("a", cart), "Cannot convert x")
  await isRefused(withEncode("yes").set("a", cart), "the option encode is a string")
})

it("only the refusal of a value that is not JSON data advises encode", async () => {
  const carts = cache.collection(Cart, { prefix: "" })
  await isRefused(carts.set("a", cart), "the option encode")
  await expect(carts.set("a", {} as never)).rejects.toThrow(/^(?!.*encode)/)
})
