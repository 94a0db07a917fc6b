/**
 * Bugs in the key-value store.
 */
import type { Mutant } from "./Mutant.ts"

const own = (
  id: string,
  title: string,
  file: string,
  find: string,
  replace: string
): Mutant => ({ id, title, source: "analysis", file, find, replace })

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "K01",
    "Compare-and-set does not compare",
    "kv/types/string/commands/StringSetCommands.ts",
    "if (revision !== Integer.parse(words[2]!)) {",
    "if (false) {"
  ),
  own(
    "K02",
    "An increment does not change the revision",
    "kv/types/string/commands/NumberCommands.ts",
    "store.replace(key, Latin1.encode(String(sum)), index)",
    "store.replace(key, Latin1.encode(String(sum)), store.revision(key) || index)"
  ),
  own(
    "K03",
    "An increment is replied to but not stored",
    "kv/types/string/commands/NumberCommands.ts",
    "  store.replace(key, Latin1.encode(String(sum)), index)\n",
    ""
  ),
  own(
    "K04",
    "A conditional write is executed although its condition does not hold",
    "kv/types/string/commands/StringSetCommands.ts",
    "  if (holds) {\n",
    "  if (holds || condition !== undefined) {\n"
  ),
  own(
    "K05",
    "SET with GET returns the new value instead of the old one",
    "kv/types/string/commands/StringSetCommands.ts",
    "  if (options.get) bulkOrNil(context, before?.value as Uint8Array | undefined)\n",
    "  if (options.get) bulkOrNil(context, before === undefined ? undefined : words[2]!)\n"
  ),
  own(
    "K06",
    "DEL counts keys that do not exist",
    "kv/commands/KeyCommands.ts",
    "if (erase(context, keyAt(words, at))) removed++",
    "removed += erase(context, keyAt(words, at)) ? 1 : 1"
  ),
  own(
    "K07",
    "FLUSHALL leaves one key behind",
    "kv/store/Database.ts",
    "    this.replaceKeys(new Keys(this.layout))\n",
    `    const [first] = Array.from(this.keys.all(), ({ name, value }) => [name, value] as const)
    this.replaceKeys(new Keys(this.layout))
    const state = { revision: 1, expiresAtMillis: undefined, usage: 0 }
    if (first !== undefined) this.ownKeys.set(...first, state)
`
  ),
  own(
    "K08",
    "A revision is the number of keys instead of the log index",
    "kv/types/string/commands/StringAccess.ts",
    "store.put(key, word, context.index, due)",
    "store.put(key, word, store.keys.size + 1, due)"
  ),
  own(
    "K10",
    "A transaction ignores changes of its watched keys",
    "kv/Transaction.ts",
    "if (transaction.watched.some(",
    "if (transaction.watched.length > 9 && transaction.watched.some("
  ),
  own(
    "K11",
    "A key keeps its TTL when SET overwrites it",
    "kv/types/string/commands/StringAccess.ts",
    "store.put(key, word, context.index, due)",
    "store.put(key, word, context.index, due ?? store.get(key)?.expiresAtMillis)"
  ),
  own(
    "K12",
    "Keys expire by the local clock",
    "kv/store/Expiry.ts",
    "expiresAtMillis !== undefined && expiresAtMillis <= timeMillis",
    "expiresAtMillis !== undefined && expiresAtMillis <= Date.now()"
  ),
  own(
    "K13",
    "The leader proposes its clock only when clients write",
    "node/LeaderChores.ts",
    "(!isStale && !isDue)",
    "(!isStale)"
  ),
  own(
    "K14",
    "A snapshot does not restore the time of the log",
    "kv/store/Store.ts",
    "    this.timeMillis = loading.timeMillis\n",
    ""
  ),
  own(
    "K15",
    "A snapshot does not contain the expiration times",
    "kv/store/StoreSnapshot.ts",
    "FixedIntegers.writeInteger(record.expiresAtMillis ?? 0, part, EXPIRY_AT)",
    "FixedIntegers.writeInteger(0, part, EXPIRY_AT)"
  ),
  own(
    "K16",
    "A hash is modified while a snapshot reads it",
    "kv/store/Database.ts",
    "isOfType && value.generation === this.shared.generation",
    "isOfType"
  ),
  own(
    "K17",
    "A replica evicts the keys that it has used least itself",
    "kv/Entry.ts",
    "const evicted = command.evicted.filter((each) =>\n" +
      "        store.database(each.database ?? 0).evict(each)\n      )",
    "const evicted = [...store.keys.all()].sort((one, other) => one.usage - other.usage)\n" +
      "      .slice(0, command.evicted.length).map(({ name, revision }) => ({ key: name, revision }))\n" +
      "      .filter((each) => store.evict(each))"
  ),
  own(
    "K19",
    "A snapshot does not contain the memory limit",
    "kv/store/StoreSnapshot.ts",
    "  FixedIntegers.writeInteger(limitBytes, head, LIMIT_AT)\n",
    ""
  ),
  own(
    "K20",
    "A node refuses writes by its own memory limit instead of the replicated one",
    "kv/store/Store.ts",
    "return this.limitBytes > 0 && this.usedBytes > this.limitBytes",
    "return this.memory.limitBytes > 0 && this.usedBytes > this.memory.limitBytes"
  ),
  own(
    "K21",
    "The size of a hash includes the length prefixes of its fields",
    "kv/types/hash/Hashes.ts",
    "lengthBytes - HEAD_BYTES * items",
    "lengthBytes"
  ),
  own(
    "K22",
    "A key is evicted although it was written after it had been chosen",
    "kv/store/Database.ts",
    "    if (this.keys.get(key)?.revision !== revision) return false\n",
    ""
  ),
  own(
    "K23",
    "A SET whose condition does not hold sends a notification",
    "kv/types/string/commands/StringSetCommands.ts",
    "  if (holds) {\n",
    "  if (!holds) store.notify(\"string\", \"set\", key)\n  if (holds) {\n"
  ),
  own(
    "K24",
    "The old expiration time of a key remains when the key is overwritten",
    "kv/store/Keys.ts",
    "    if (before.hasTtl) this.ttls.remove(before)\n",
    ""
  ),
  own(
    "K25",
    "A replica that loads a snapshot loses its notification listeners",
    "kv/store/Store.ts",
    "    this.clients = loading.clients\n",
    "    this.clients = loading.clients\n    this.listeners.clear()\n"
  ),
  own(
    "K26",
    "Expirations are reported by the local clock",
    "kv/store/Database.ts",
    "const isExpired = this.isExpired(record)",
    "const isExpired = (record.expiresAtMillis ?? Infinity) <= Date.now()"
  ),
  own(
    "K27",
    "APPEND overwrites the existing value",
    "base/bytes/GrowingString.ts",
    "  room.set(part, value.length)\n",
    "  room.set(part)\n"
  ),
  own(
    "K28",
    "RENAME removes the TTL",
    "kv/commands/KeyCommands.ts",
    "store.put(to, value, index, expiresAtMillis)",
    "store.put(to, value, index, expiresAtMillis === 0 ? 1 : undefined)"
  ),
  own(
    "K29",
    "COPY of a hash shares it with the original",
    "kv/commands/KeyCommands.ts",
    "value: typeOf(value).copy(value) }",
    "value }"
  ),
  own(
    "K30",
    "GETDEL does not delete the key",
    "kv/types/string/commands/StringCommands.ts",
    "if (replyString(context, key)) erase(context, key)",
    "if (replyString(context, key) && key === \"\") erase(context, key)"
  ),
  own(
    "K31",
    "GETEX does not set the expiration time",
    "kv/types/string/commands/StringCommands.ts",
    "  store.put(key, value, index, due)\n",
    ""
  ),
  own(
    "K32",
    "EXPIRE options treat a key without a TTL as one that has expired",
    "kv/commands/ExpiryCommands.ts",
    "const current = expiresAtMillis ?? Infinity",
    "const current = expiresAtMillis ?? 0"
  ),
  own(
    "K33",
    "MSETNX checks only its first key",
    "kv/types/string/commands/StringCommands.ts",
    "    if (access(context, keyAt(words, at)) !== undefined) return reply.integer(0)",
    "    if (at === 1 && access(context, keyAt(words, at)) !== undefined) return reply.integer(0)"
  ),
  own(
    "K34",
    "SCAN skips a key between two calls",
    "kv/values/HashOrderedMap.ts",
    "return { found, next: each.place }",
    "return { found, next: each.place + 1 }"
  ),
  own(
    "K35",
    "HSETNX overwrites an existing field",
    "kv/types/hash/commands/HashCommands.ts",
    "  if (hash.has(fieldAt(words, 2))) return context.reply.integer(0)\n",
    "  if (hash.has(fieldAt(words, 2))) {\n" +
      "    return setFields(words, context, () => context.reply.integer(0))\n  }\n"
  ),
  own(
    "K36",
    "SETBIT changes the next byte",
    "kv/types/string/commands/BitCommands.ts",
    "value[offset >> 3]! ^= Bits.maskOf(offset)",
    "value[(offset >> 3) + 1]! ^= Bits.maskOf(offset)"
  ),
  own(
    "K37",
    "KEYS returns keys in an order that differs between replicas",
    "kv/commands/KeyReads.ts",
    "  yield* Steps.over([store.keys.inOrder()], ({ held, name }) => {\n",
    "  const entries = [...store.keys.inOrder()].sort((one, other) => one.held.ref - other.held.ref)\n" +
      "  yield* Steps.over([entries], ({ held, name }) => {\n"
  ),
  own(
    "K38",
    "DELEX deletes the key although its condition does not hold",
    "kv/types/string/commands/StringSetCommands.ts",
    "const holds = value !== undefined && isMet(condition, value, operand, true)",
    "const holds = value !== undefined || isMet(condition, value, operand, true)"
  ),
  own(
    "K39",
    "EXAT is taken for a number of seconds from now",
    "kv/commands/ExpiryOptions.ts",
    "const isRelative = unit === \"ex\" || unit === \"px\"",
    "const isRelative = unit !== \"pxat\""
  ),
  own(
    "K40",
    "RENAME keeps the key under its old name, too",
    "kv/commands/KeyCommands.ts",
    "  store.drop(from)\n",
    ""
  ),
  own(
    "K41",
    "The index still points to the old place of a record that was moved",
    "kv/store/Keys.ts",
    "    this.index.replace(place, entry, moved.ref)\n",
    ""
  ),
  own(
    "K42",
    "Memory that a frozen view still reads is reused",
    "kv/store/Keys.ts",
    "    else if (this.#views.shows(record)) this.#views.keep(record)\n",
    ""
  ),
  own(
    "K43",
    "A long read in a transaction shows later writes",
    "kv/commands/BufferedReply.ts",
    "{ ...context, store: frozen, reply }",
    "{ ...context, reply }"
  ),
  own(
    "K44",
    "The costs of the commands in an entry are not added up",
    "kv/commands/EntryBudget.ts",
    "    this.#bytes += bytes\n    this.#mostBytes",
    "    this.#mostBytes"
  ),
  own(
    "K46",
    "A long string is changed in place although a reader has seen it",
    "kv/store/EditedStrings.ts",
    "    if (this.#long.size > 0) this.#long.delete(key)\n",
    ""
  ),
  own(
    "K47",
    "A value that a frozen view still reads is changed in place",
    "kv/store/Keys.ts",
    " && !this.#views.shows(before)",
    ""
  ),
  own(
    "K49",
    "The memory of a deleted long value is not freed",
    "kv/store/Keys.ts",
    "    if (outside !== undefined) this.memory.outside.remove(outside)\n",
    ""
  ),
  own(
    "K50",
    "A small hash loses its last field when another field gets a longer value",
    "kv/types/hash/PackedFields.ts",
    "if (to < this.#end) this.#bytes.copyWithin",
    "if (lengthBytes <= to - from) this.#bytes.copyWithin"
  ),
  own(
    "K52",
    "Expired fields of a hash are never removed",
    "kv/store/Store.ts",
    "      Expiry.removeFields(each, revision)\n",
    ""
  ),
  own(
    "K53",
    "A field keeps its TTL when HSET overwrites it",
    "kv/types/hash/commands/HashCommands.ts",
    "hash.set(field, words[at + 1]!)",
    "hash.set(field, words[at + 1]!, hash.expiryOf(field))"
  ),
  own(
    "K54",
    "HINCRBY removes the TTL of its field",
    "kv/types/hash/commands/HashCommands.ts",
    "hash.set(field, value, hash.expiryOf(field))",
    "hash.set(field, value)"
  ),
  own(
    "K55",
    "A snapshot does not contain the TTLs of fields",
    "kv/types/hash/HashParts.ts",
    "  const hasTtls = hash.ttlCount > 0\n",
    "  const hasTtls = hash.ttlCount > Infinity\n"
  ),
  own(
    "K56",
    "A hash whose last field expires remains as an empty key",
    "kv/store/Expiry.ts",
    "isDue(first, store.timeMillis) || expiry.isOver(value, store.timeMillis)",
    "isDue(first, store.timeMillis)"
  ),
  own(
    "K57",
    "HEXPIRE with a past time sets a TTL instead of deleting the field",
    "kv/types/hash/commands/FieldExpiryCommands.ts",
    "      if (isPast) hash.delete(field)\n      else hash.set",
    "      hash.set"
  ),
  own(
    "K59",
    "A snapshot gives up the old value of a key before it has read the key",
    "kv/memory/FrozenViews.ts",
    "      if (place < from) continue\n",
    "      if (place <= from + 2 ** 30) continue\n"
  ),
  own(
    "K60",
    "Each token extends a window by whole milliseconds",
    "kv/types/string/commands/RateLimitCommand.ts",
    "clamp(startedAt + Math.ceil(lengthMillis))",
    "clamp(endedAt + Math.ceil(tokens * intervalMillis))"
  ),
  own(
    "K61",
    "A refused request counts against its window",
    "kv/types/string/commands/RateLimitCommand.ts",
    "const count = isTaken ? clamp(before + tokens) : before",
    "const count = clamp(before + tokens)"
  ),
  own(
    "K62",
    "A bucket forgets the time since its last token came back",
    "kv/types/string/commands/RateLimitCommand.ts",
    "isFull ? now : since + refills * intervalMillis",
    "now"
  ),
  own(
    "K63",
    "The counter of a rate limit does not expire",
    "kv/types/string/commands/RateLimitCommand.ts",
    "index, next.expiresAtMillis)",
    "index, undefined)"
  ),
  own(
    "K67",
    "A transaction goes on after a write that costs too much",
    "kv/Request.ts",
    "writer.error(ofLimit({ budget: costs }, refusal))",
    "writer.error(refusal)"
  )
]
