import { expect, layer } from "@effect/vitest"
import { Effect } from "effect"
import * as LocalStore from "../../src/access/replica/LocalStore.ts"
import * as Command from "../../src/contract/Command.ts"
import * as Key from "../../src/contract/Key.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import * as StateMachine from "../../src/service/StateMachine.ts"

layer(LocalStore.layer())("the cache", (it) => {
  it.effect("contains what its node applies from the log", () =>
    Effect.gen(function*() {
      const store = yield* LocalStore.LocalStore
      const machine = yield* StateMachine.StateMachine
      const key = Key.fromBytes(Uint8Array.of(1, 255))
      const value = Uint8Array.of(3)
      const command = Command.encodeCall(Command.words("set", key, value))
      expect(machine.apply(command, 7, 1, true)).toEqual(EncodedReply.ok)
      expect(store.get(key)).toMatchObject({ value, revision: 7, expiresAtMillis: undefined })
    }))
})
