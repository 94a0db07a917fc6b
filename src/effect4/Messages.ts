/**
 * Messages to all processes of the cluster, for Effect 4.
 */
import { Effect } from "effect-4"
import type * as Interfaces from "../api/Interfaces.js"
import type * as Promised from "../promise/index.js"
import type { Types } from "./CacheService.js"
import * as Calls from "./Calls.js"
import type { SchemaOf } from "./StandardSchema.js"
import * as StandardSchema from "./StandardSchema.js"

/** A named channel, for values of type `A`. */
export interface Channel<A> extends Interfaces.Channel<Types, A, never> {}

const make = <A>(of: (cache: Promised.RaftCache) => Promised.Channel<A>): Channel<A> => ({
  publish: (message) => Calls.write()((cache, options) => of(cache).publish(message, options)),
  subscribe: Effect.gen(function*() {
    const cache = yield* Calls.cache
    const subscription = yield* Calls.acquire<never>()(
      (signal) => of(cache).subscribe({ signal }),
      (open) => open.close()
    )
    return Calls.fromIterable<"Unavailable" | "MessagesLost">()(subscription)
  })
})

/**
 * A channel of text, which Redis clients see under the same name. With a schema, its messages are
 * JSON. Messages that do not fit the schema are logged and skipped.
 *
 * ```ts
 * const notices = Messages.channel("notices", Schema.Struct({ text: Schema.String }))
 * const announce = notices.publish({ text: "closed on Monday" })
 * ```
 */
export function channel(name: string): Channel<string>
export function channel<A>(name: string, schema: SchemaOf<A>): Channel<A>
export function channel<A>(name: string, schema?: SchemaOf<A>): Channel<A> | Channel<string> {
  if (schema === undefined) return make((cache) => cache.messages.channel(name))
  const json = StandardSchema.toPromised(schema)
  return make((cache) => cache.messages.channel(name, json))
}
