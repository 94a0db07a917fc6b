import { expect, it, vi } from "vitest"
import { NodeStore } from "../../../src/access/replica/LocalStore.ts"
import { ScriptReplica } from "../../kv/scripts/ScriptReplica.ts"

it("an event visits only the listeners of its channel or process", () => {
  const store = new NodeStore()
  const replica = new ScriptReplica(store)
  const member = {
    published: vi.fn<() => void>(),
    leased: vi.fn<() => void>(),
    skipped: vi.fn<() => void>()
  }
  const cancels = Array.from({ length: 1_000 }, (_, id) => [id, Buffer.from(`${id}`)])
    .flat().map((to) => store.localSubscribers.listen(to, { ...member }))
  expect(store.listeners.size).toBe(1)
  const [localSubscribers] = store.listeners
  replica.exec(["publish", "7", "a"], ["spublish", "7", "a"], ["publish", "other", "a"])
  localSubscribers!.leased!({ process: { id: 7 } } as never, true)
  localSubscribers!.skipped!()
  expect(Object.values(member).map(({ mock }) => mock.calls.length)).toEqual([1, 1, 2_000])
  for (const cancel of cancels) cancel()
  expect(store.listeners.size).toBe(0)
})
