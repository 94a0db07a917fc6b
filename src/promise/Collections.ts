/**
 * Collections of typed values (cache/collections/Collection.ts), with promises and with the schemas
 * of other libraries (StandardSchema.ts).
 */
import { Option } from "effect"
import type * as Effects from "../cache/collections/Collection.ts"
import * as Collections from "../cache/collections/CollectionCalls.ts"
import * as Forms from "../cache/requests/CallOptions.ts"
import type * as Calls from "./Calls.ts"
import { optionals, orThrow } from "./Calls.ts"
import * as FastPaths from "./FastPaths.ts"
import { call } from "./FastPaths.ts"
import type { Collection, CollectionOptions, RaftCache } from "./PromiseCache.ts"
import type { Schema } from "./Requests.ts"
import * as StandardSchema from "./StandardSchema.ts"
import * as Transactions from "./Transactions.ts"

const inside = <A>(collection: Effects.Collection<A>): Collection<A>["in"] => (tx) => {
  const own = collection.in(Transactions.ofPromised(tx))
  return {
    get: (key) => Option.getOrUndefined(orThrow(own.get(key))),
    set: (key, value, options) => orThrow(own.set(key, value, options)),
    delete: own.delete
  }
}

export const make =
  ({ follow, iterate }: Calls.Calls, deps: FastPaths.Dependencies): RaftCache["collection"] =>
  <A>(schema: Schema<A>, options: CollectionOptions<A>): Collection<A> => {
    const converter = Collections.converterOf<A, Schema<A>>(
      StandardSchema.toStored,
      schema,
      options,
      Forms.encodedCollection
    )
    const collection = Collections.fromConverter(converter)
    const calls = Collections.callsOf(converter)
    return {
      get: FastPaths.read(deps, converter.valueLookup, Option.getOrUndefined),
      getMany: FastPaths.read(deps, converter.valuesLookup, optionals),
      getAndTouch: (key, ttl = converter.ttl as never, options) =>
        call(
          deps,
          () => ttl === undefined ? converter.valueLookup(key) : calls.getAndTouch(key, ttl),
          options,
          Forms.plain,
          Option.getOrUndefined
        ),
      set: (key, value, options) =>
        call(deps, () => calls.set(key, value, Forms.own(options)), options),
      setIfAbsent: (key, value, options) =>
        call(deps, () => calls.setIfAbsent(key, value, Forms.own(options)), options),
      setMany: (entries, options) =>
        call(deps, () => calls.setMany(entries), options, Forms.setMany),
      delete: (key, options) => call(deps, () => calls.delete(key), options, Forms.plain),
      modify: (key, change, options) =>
        call(
          deps,
          () => Collections.modifyCall(converter, key, change),
          options,
          Forms.request,
          Option.getOrUndefined
        ),
      getOrSet: FastPaths.getOrSet(deps, converter.getOrSetCall, collection.getOrSet),
      entries: (prefix, options) => iterate(collection.entries(prefix), options, Forms.read),
      changes: (options) => follow(collection.changes(Forms.own(options)), options),
      in: inside(collection)
    }
  }
