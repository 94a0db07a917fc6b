/** A store that applies commands, given as lines of words, and shows their replies and events. */
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { complete } from "../../../src/contract/replies/ReplyEncoder.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import type * as Layout from "../../../src/kv/memory/Layout.ts"
import * as Store from "../../../src/kv/store/Store.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"

/** A command as a line of words, or the log's time in milliseconds. */
export type Step = string | number

export type Shown = string | number | bigint | null | ReadonlyArray<Shown>

export const shown = (reply: EncodedReply.Decoded): Shown => {
  switch (reply._tag) {
    case "Integer":
    case "Text":
      return reply.value
    case "Bulk":
      return Latin1.decode(reply.value, 0, reply.value.length)
    case "List":
      return reply.items.map(shown)
    case "Error":
      return reply.message
    case "Ok":
      return "OK"
    case "Nil":
      return null
  }
}

export class Replica {
  readonly store: Store.Store
  readonly events: Array<string> = []
  #index = 0

  constructor(layout?: Layout.Layout, limits = Limits.standard) {
    this.store = new Store.Store(limits, layout)
    this.store.listeners.add({
      published: () => {},
      notified: (_, event, key) => void this.events.push(`${event} ${key}`)
    })
  }

  run(step: Step, featureLevel = NEWEST): Shown {
    const bytes = typeof step === "number"
      ? Command.encode({ _tag: "Time", millis: step })
      : Command.encodeCall(Command.words(...step.split(" ")))
    const reply = Machine.apply(this.store, bytes, ++this.#index, featureLevel)
    return shown(EncodedReply.read(complete(reply, this.store.deferred)))
  }
}

/** The reply to the last step, and its events. */
export const last = (...steps: ReadonlyArray<Step>) => {
  const replica = new Replica()
  const replies = steps.map((step) => {
    replica.events.length = 0
    return replica.run(step)
  })
  return { reply: replies.at(-1)!, events: replica.events }
}
