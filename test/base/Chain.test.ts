import { expect, it } from "vitest"
import { Chain } from "../../src/base/Chain.ts"

const chainOf = (...items: Array<string>) => {
  const chain = new Chain<string>()
  return { chain, links: items.map((item) => chain.add(item)) }
}

it("keeps the order of the items that are left, also if one is removed twice", () => {
  const { chain, links } = chainOf("a", "b", "c", "d")
  for (const at of [1, 2, 1]) links[at]!.remove()
  expect(chain.toArray()).toEqual(["a", "d"])
  chain.moveToEnd(links[0]!)
  expect([chain.oldest?.item, chain.toArray()]).toEqual(["d", ["d", "a"]])
})

it("drains the items that a visit adds, but not those that it removes", () => {
  const { chain, links } = chainOf("a", "b", "c")
  const visited: Array<string> = []
  chain.drain((item) => {
    if (visited.push(item) > 1) return
    links[1]!.remove()
    chain.add("d")
  })
  expect([visited, chain.oldest]).toEqual([["a", "c", "d"], undefined])
})
