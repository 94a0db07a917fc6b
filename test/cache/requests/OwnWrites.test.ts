import { expect, it, vi } from "vitest"
import type { Unserved } from "../../../src/access/Access.ts"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { call } from "../../../src/cache/requests/Encoding.ts"
import { OwnWrites } from "../../../src/cache/requests/OwnWrites.ts"
import type { Key } from "../../../src/contract/Key.ts"

const REFUSED: Unserved = { _tag: "Refused", reason: "NoLeader" }

it("a read waits for the earlier writes of its keys, and for no later one", () => {
  const draw = PseudoRandom.from(1)
  const own = new OwnWrites(() => () => {})
  const open: Array<{ key: Key; end: () => void }> = []
  let reads: Array<{ awaited: typeof open; isSent: boolean }> = []
  for (let step = 0; step < 3_000; step++) {
    const key = `${draw(4)}` as Key
    const choice = draw(3)
    if (choice === 0) open.shift()?.end()
    else if (choice === 1) {
      let answer: (outcome: Unserved) => void
      const write = own.through((_, given) => (answer = given, () => REFUSED))
      const withdraw = write(call("del", key), () => {})!
      open.push({ key, end: draw(2) === 0 ? withdraw : () => answer(REFUSED) })
    } else {
      const read = { awaited: open.filter((write) => write.key === key), isSent: false }
      own.read([key], "linearizable", () => void (read.isSent = true), () => {})
      reads.push(read)
    }
    expect(reads.map(({ isSent }) => isSent))
      .toEqual(reads.map(({ awaited }) => !awaited.some((write) => open.includes(write))))
    reads = reads.filter(({ isSent }) => !isSent)
  }
})

it("a write that is refused at once hides no earlier one, and the wait ends at the timeout", () => {
  let timeOut = () => {}
  const own = new OwnWrites((work) => (timeOut = work, () => {}))
  const keys = ["a" as Key]
  own.through(() => {})(call("del", "a"), () => {})
  own.through((_, answer) => answer(REFUSED))(call("del", "a"), () => {})
  expect([own.holdsBack(keys, "lease"), own.holdsBack(keys, "stale")]).toEqual([true, false])
  const answer = vi.fn<(outcome: unknown) => void>()
  own.read(keys, "lease", () => expect.unreachable(), answer)
  timeOut()
  expect(answer.mock.calls).toMatchObject([[{ message: expect.stringMatching(/earlier writes/) }]])
})
