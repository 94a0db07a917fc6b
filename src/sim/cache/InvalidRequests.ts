/**
 * Part of the cache model (CacheModel.ts): requests with an invalid number. The model does not know
 * the texts of their errors, so it takes the reply from the cache's own code, which executes the
 * request on an empty store. That gives the right reply, because these requests name only keys that
 * do not exist. The requests must change nothing. The tests in test/redis/conversations compare the
 * error texts with those of Redis.
 */
import * as Command from "../../contract/Command.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import * as CacheMachine from "../../kv/Machine.ts"
import * as Layout from "../../kv/memory/Layout.ts"
import { Store } from "../../kv/store/Store.ts"
import { NOT_A_NUMBER } from "./ArgumentDraws.ts"
import * as EntryModel from "./EntryModel.ts"
import type { State } from "./ModelState.ts"
import { descriptions, parse } from "./ModelState.ts"

export const isInvalid = (request: ReadonlyArray<string>): boolean => request.includes(NOT_A_NUMBER)

export const replyTo = (
  { told }: State,
  request: ReadonlyArray<string>,
  featureLevel: number
): Uint8Array => {
  const store = new Store(EntryModel.limits, Layout.small)
  store.listeners.add({
    published: () => {},
    notified: (_, event, key) => void told.push(`${event} ${key}`)
  })
  const bytes = Command.encodeCall(Command.words(...request))
  const isRead = descriptions.get(parse(request).name)?.kind === "Read"
  const reply = isRead && featureLevel === Infinity
    ? CacheMachine.read(store, bytes)
    : CacheMachine.apply(store, bytes, 1, featureLevel)
  return store.keys.size === 0 ? reply : changed
}

const changed = EncodedReply.error("ERR a request with an invalid number has changed the store")
