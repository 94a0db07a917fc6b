/**
 * Compares the descriptions of commands with those of a real Redis 7.0, for the commands that both
 * have. A client that knows the commands of Redis therefore knows those of this server.
 */
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as Commands from "../../../src/redis/commands/Commands.ts"
import * as Unsupported from "../../../src/redis/commands/Unsupported.ts"
import * as Conversations from "../conversations/Conversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"
import type { Reply } from "../conversations/Reply.ts"

const commands = Commands.all.flatMap((one) => [one, ...(one.subcommands ?? [])])
const names = commands.map(({ name }) => name)

/**
 * The items of a description, in order. The keys and the subcommands follow. Each subcommand is
 * compared separately.
 */
const ITEMS = ["name", "arity", "flags", "first key", "last key", "step", "categories", "tips"]
const KEYS = ITEMS.length
const SUBCOMMANDS = KEYS + 1

interface Difference {
  readonly names: ReadonlyArray<string>
  readonly why: string
}

/** The commands whose arguments Redis documents differently. */
const differences: ReadonlyArray<Difference> = [
  { names: ["set"], why: "this server has IFEQ and IFNE, as Redis 8.4 does" },
  { names: ["hscan"], why: "this server has NOVALUES, as Redis 7.4 does" },
  { names: ["zrank", "zrevrank"], why: "this server has WITHSCORE, as Redis 7.2 does" },
  {
    names: ["geoadd", "sort", "sort_ro", "zadd"],
    why: "Redis has other names for the options ALPHA, CH and INCR"
  },
  {
    names: ["geohash", "geopos", "pfmerge"],
    why: "Redis documents an argument as required, although it is not"
  },
  {
    names: [
      ..."georadius georadius_ro georadiusbymember georadiusbymember_ro".split(" "),
      ..."geosearch geosearchstore".split(" ")
    ],
    why: "Redis puts the keyword COUNT inside of its group"
  },
  {
    names: [
      ..."xadd xtrim xsetid xinfo|consumers xgroup|create xgroup|setid xgroup|destroy".split(" "),
      ..."xgroup|createconsumer xgroup|delconsumer".split(" ")
    ],
    why: "Redis has other names for some arguments, such as groupname"
  },
  {
    names: ["client|kill"],
    why: "the filters can be combined, so they are not alternatives"
  },
  {
    names: ["client|list", "config|get", "psubscribe"],
    why: "Redis puts single arguments into a group"
  },
  {
    names: ["command|getkeys", "command|getkeysandflags", "debug"],
    why: "Redis documents no arguments, although it needs some"
  }
]

const expected = differences.flatMap(({ names }) => names).toSorted()

/** Keys and values of a map. */
const fieldsOf = ({ items }: Reply): ReadonlyMap<string, Reply> =>
  new Map(items.flatMap((item, at) => at % 2 === 0 ? [[item.text, items[at + 1]!] as const] : []))

/**
 * An argument in one line, without the fields that only Redis has, and without the names of
 * alternatives and groups, which are not part of a request.
 */
const argumentOf = (reply: Reply): string => {
  const fields = fieldsOf(reply)
  const text = (name: string) => fields.get(name)?.text ?? ""
  const inner = fields.get("arguments")?.items.map(argumentOf) ?? []
  const flags = fields.get("flags")?.items.map((flag) => flag.text).join(",") ?? ""
  const isGroup = inner.length > 0
  const itself = isGroup ? `(${inner.join(text("type") === "oneof" ? "|" : " ")})` : text("name")
  return [text("token"), itself, isGroup ? "" : text("type"), text("key_spec_index"), flags]
    .join(":")
}

describe.skipIf(!RedisPair.isInstalled)("the list of commands, compared with that of Redis", () => {
  const scope = Scope.makeUnsafe()
  let pair: RedisPair.RedisPair

  beforeAll(async () => {
    pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
  })

  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  /** Uses RESP3, which distinguishes maps and sets from lists. */
  const ask = async (...words: ReadonlyArray<string>) => {
    const said = { ...Conversations.alone(words), protocol: "3" as const }
    const { ours, theirs } = await Conversations.withBoth(pair, said)
    return [ours.replies[0]!, theirs.replies[0]!] as const
  }

  /** The descriptions of each command that both servers have, in our order. */
  const both = async () => {
    const [ours, theirs] = await ask("COMMAND", "INFO", ...names)
    return names.flatMap((name, at) => {
      const [our, their] = [ours.items[at]!.items, theirs.items[at]!.items]
      return their.length === 0 ? [] : [{ name, our, their }]
    })
  }

  it.each(ITEMS.map((item, at) => [item, at] as const))("has the same %s for every command", async (
    item,
    at
  ) => {
    const different = (await both()).filter(({ our, their }) => our[at]!.raw !== their[at]!.raw)
    const withScore = item === "arity" ? ["zrank", "zrevrank"] : []
    assert.deepStrictEqual(different.map(({ name }) => name), withScore)
  })

  it("has the same key specifications for every command, but for the notes", async () => {
    const shown = (command: ReadonlyArray<Reply>) =>
      command[KEYS]!.items.map((specification) => {
        const { notes: _, ...others } = Object.fromEntries(fieldsOf(specification))
        return Object.entries(others).map(([name, { raw }]) => `${name} ${raw}`).join("")
      }).join("")
    const different = (await both()).filter(({ our, their }) => shown(our) !== shown(their))
    assert.deepStrictEqual(different.map(({ name }) => name), [])
  })

  const documents = async () => {
    const [ours, theirs] = (await ask("COMMAND", "DOCS", ...names)).map(fieldsOf)
    return names.flatMap((name) => {
      const [our, their] = [ours!.get(name), theirs!.get(name)]
      return our === undefined || their === undefined
        ? []
        : [{ name, our: fieldsOf(our), their: fieldsOf(their) }]
    })
  }

  it.each(["since", "group"])("documents the same %s for every command", async (field) => {
    const different = (await documents()).filter(({ our, their }) =>
      our.get(field)?.raw !== their.get(field)?.raw
    )
    assert.deepStrictEqual(different.map(({ name }) => name), [])
  })

  it("documents the same arguments for every command", async () => {
    const shown = (fields: ReadonlyMap<string, Reply>) =>
      fields.get("arguments")?.items.map(argumentOf).join(" ")
    const different = (await documents()).filter(({ our, their }) => shown(our) !== shown(their))
    assert.deepStrictEqual(different.map(({ name }) => name).toSorted(), expected)
  })

  it("copies no summary from Redis", async () => {
    const same = (await documents()).filter(({ our, their }) =>
      our.get("summary")!.text === their.get("summary")!.text
    )
    assert.deepStrictEqual(same.map(({ name }) => name), [])
  })

  it("explains why any command or subcommand of Redis is not supported", async () => {
    const [, theirs] = await ask("COMMAND")
    const nameIn = ({ items }: Reply): string => items[0]!.text
    const missing = theirs.items.flatMap((command) => {
      const name = nameIn(command)
      if (Unsupported.has(name)) return []
      return [name, ...command.items[SUBCOMMANDS]!.items.map(nameIn)]
    }).filter((name) => !names.includes(name) && !Unsupported.has(name))
    assert.deepStrictEqual(missing, [])
  })
})
