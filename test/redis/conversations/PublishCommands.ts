/**
 * Requests that publish, or ask about subscribers. RedisSubscriptions.medium.test.ts compares those
 * that subscribe, because they have one reply for each name, or push messages.
 */
import type { Family } from "./Grammar.ts"
import { maybe, pattern, phrase, some, texts } from "./Grammar.ts"

const channel = texts("a", "news", "", "\u0000\u00ff\r\n")

export const commands: Family = () => ({
  "pubsub|channels": phrase("PUBSUB", "CHANNELS", maybe(phrase(pattern))),
  "pubsub|numpat": phrase("PUBSUB", "NUMPAT"),
  "pubsub|numsub": phrase("PUBSUB", "NUMSUB", maybe(some(channel))),
  "pubsub|shardchannels": phrase("PUBSUB", "SHARDCHANNELS", maybe(phrase(pattern))),
  "pubsub|shardnumsub": phrase("PUBSUB", "SHARDNUMSUB", maybe(some(channel)))
})
