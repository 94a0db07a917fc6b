import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import * as Steps from "../../../src/base/Steps.ts"
import { Leaf } from "../../../src/kv/values/Leaf.ts"
import type { Shape } from "../../../src/kv/values/Tree.ts"
import { standardShape, Tree } from "../../../src/kv/values/Tree.ts"

const tiny: Shape = { leafBytes: 32, children: 4 }

const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "latin1"))
const textOf = (item: Uint8Array): string => Buffer.from(item).toString("latin1")

/** A tree, and an array with the items that it should have. */
interface Pair {
  readonly tree: Tree
  readonly array: Array<string>
}

const treeOf = (shape: Shape): Tree => Object.assign(new Tree(), { shape })

const assertAlike = ({ array, tree }: Pair, draw: PseudoRandom.Draw): void => {
  assert.strictEqual(Array.from(tree.items(), textOf).join(), array.join())
  assert.strictEqual(tree.size, array.length)
  assert.strictEqual(tree.lengthBytes, array.join("").length)
  const from = draw(array.length + 1)
  const to = from + draw(array.length - from + 1)
  const range = array.slice(from, to)
  assert.strictEqual(tree.bytesIn(from, to), range.join("").length)
  assert.strictEqual(
    Array.from(tree.items(from, to, true), textOf).join(),
    range.toReversed().join()
  )
  if (from < array.length) assert.strictEqual(textOf(tree.get(from)), array[from])
}

const write = ({ array, tree }: Pair, text: string, draw: PseudoRandom.Draw): void => {
  const rank = [0, array.length, draw(array.length + 1)][draw(3)]!
  const kind = draw(100)
  if (kind < 70 || rank === array.length) {
    tree.insert(rank, bytesOf(text))
    array.splice(rank, 0, text)
  } else if (kind < 80) {
    tree.replace(rank, bytesOf(text))
    array[rank] = text
  } else if (kind === 80 && draw(4) === 0) {
    const divisor = 1 + draw(8)
    const keeps = (length: number): boolean => length % divisor !== 0 || divisor === 1
    Steps.finish(tree.retain((_, from, to) => keeps(to - from)))
    array.splice(0, array.length, ...array.filter(({ length }) => keeps(length)))
  } else {
    const count = kind < 99 ? 1 : draw(array.length - rank + 1)
    tree.remove(rank, rank + count)
    array.splice(rank, count)
  }
}

describe("a tree", () => {
  it.each([
    ["tiny nodes", tiny, 12],
    ["nodes of the standard size", standardShape, 1_500]
  ])("with %s behaves like an array, while copies are written to", (_, shape, longest) => {
    for (let seed = 0; seed < 4; seed++) {
      const draw = PseudoRandom.from(seed)
      const pairs: Array<Pair> = [{ tree: treeOf(shape), array: [] }]
      for (let step = 0; step < 2_000; step++) {
        const pair = pairs[draw(2) * draw(pairs.length)]!
        write(pair, `${step}`.padEnd(longest).slice(0, draw(draw(8) === 0 ? longest : 7)), draw)
        if (draw(100) > 0) continue
        for (const each of pairs) assertAlike(each, draw)
        pairs[1 + draw(Math.min(3, pairs.length))] = {
          tree: pair.tree.copy(),
          array: [...pair.array]
        }
      }
    }
  })

  it("that is sorted finds the rank of a key, and ignores the values after the keys", () => {
    const draw = PseudoRandom.from(1)
    const tree = treeOf(tiny)
    const keys: Array<string> = []
    for (let step = 0; step < 1_000; step++) {
      const key = Array.from({ length: draw(10) }, () => "\0\xff"[draw(2)]).join("")
      const rank = keys.filter((each) => each < key).length
      const isThere = keys[rank] === key
      assert.strictEqual(tree.search(bytesOf(key), 1), isThere ? rank : ~rank)
      if (isThere) tree.remove(rank)
      else tree.insert(rank, bytesOf(key + String.fromCharCode(draw(256))))
      keys.splice(rank, isThere ? 1 : 0, ...isThere ? [] : [key])
    }
  })

  it("joins sparse leaves, until a few items are in one leaf again", () => {
    const draw = PseudoRandom.from(2)
    const tree = new Tree()
    for (let at = 0; at < 5_000; at++) tree.push(new Uint8Array(100))
    assert.isTrue(tree.onlyLeaf === undefined)
    while (tree.size > 10) tree.remove(draw(tree.size))
    assert.strictEqual(tree.onlyLeaf?.size, 10)
  })

  it("is filtered in steps, down to one leaf or to none", () => {
    const tree = new Tree()
    for (let at = 0; at < 5_000; at++) tree.push(new Uint8Array(100).fill(at % 500 === 0 ? 1 : 0))
    assert.isAtLeast([...tree.retain((bytes, from) => bytes[from] === 1)].length, 5)
    assert.strictEqual(tree.onlyLeaf?.size, 10)
    Steps.finish(tree.retain(() => false))
    tree.push(bytesOf("a"))
    assert.deepStrictEqual(Array.from(tree.items(), textOf), ["a"])
  })

  it("that began as a part of a shared buffer does not retain it once it is detached", () => {
    const tree = new Tree(new Leaf(undefined, Uint8Array.of(7, 1, 0), 1))
    tree.push(new Uint8Array(100))
    tree.detach()
    const { bytes } = tree.onlyLeaf!
    assert.strictEqual(bytes.buffer.byteLength, bytes.length)
  })

  it("returns items that later writes do not change", () => {
    const tree = new Tree()
    tree.push(bytesOf("a".repeat(100)))
    const item = tree.get(0)
    tree.insert(0, bytesOf("b"))
    assert.strictEqual(textOf(item), "a".repeat(100))
  })

  it("throws for a rank that it does not have", () => {
    assert.throws(() => new Tree().get(0), "no rank 0")
    assert.throws(() => new Tree().insert(1, bytesOf("a")), "no rank 1")
    assert.throws(() => new Tree().remove(0), "no ranks 0 to 1")
  })
})
