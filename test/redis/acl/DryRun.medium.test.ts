/**
 * Compares ACL DRYRUN with that of a real Redis 7.0, for every command that both have, and checks
 * that requests are refused exactly if ACL DRYRUN says so.
 */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { CATEGORIES } from "../../../src/redis/commands/CommandInfo.ts"
import * as Commands from "../../../src/redis/commands/Commands.ts"
import * as RedisPair from "../conversations/RedisPair.ts"
import * as Guarded from "./Guarded.ts"

const USERS: Guarded.Listed = {
  nothing: "on",
  everything: "allcommands allkeys allchannels",
  disabled: "off +@all ~* &*",
  noNames: "+@all",
  reader: "+@read -@dangerous +client|id ~app:* &news",
  application: "+@all -@dangerous +info ~app:* &news &app:*",
  readKeys: "+@all %R~app:* &*",
  writeKeys: "+@all %W~app:* &n?ws",
  split: "+@all %R~app:* %w~*:2 &[m-o]*",
  merged: "+@all %R~app:* %W~app:* %RW~other:[1-2]",
  readsAll: "+@all %R~* %W~app:*",
  subcommands: "+client -client|kill +config|get +OBJECT +command -command|docs ~*",
  excepted: "+@all -client +client|setname -get -@hash +hget -eval ~* &*",
  ordered: "+get nocommands +@write -@slow +set ~other:* resetkeys ~app:1 &* resetchannels &app:1",
  ...Object.fromEntries(CATEGORIES.flatMap((category) => [
    [`only-${category}`, `+@${category} ~* &*`],
    [`without-${category}`, `+@all -@${category} ~* &*`]
  ]))
}

/** Arguments are taken from the beginning of each list. Any of them may be a key or a channel. */
const ARGUMENTS = [
  "app:1 app:2 app:3 app:4 app:5 app:6 app:7",
  "other:1 app:2 app:3 app:4 app:5 app:6 app:7",
  "app:1 other:2 app:3 other:4 app:5 app:6 app:7",
  "app:1 app:2 other:3 app:4 other:5 app:6 app:7",
  "news app:* nows app:1 * news news"
].map((line) => line.split(" "))

/** Requests whose options decide about the access to their key. */
const VARIABLE = [
  "set app:1 get",
  "set app:1 v GET",
  "set app:1 v nx px 5 get",
  "bitfield app:1",
  "bitfield app:1 GET u8 0 overflow sat get u8 8",
  "bitfield app:1 get u8 0 set u8 0 1",
  "bitfield app:1 incrby u8 0 1",
  "bitfield app:1 get u8",
  "bitfield app:1 overflow"
]

const commands = Commands.all.flatMap((command) => [command, ...command.subcommands ?? []])

/** Requests with the least number of arguments, and with more. */
const requestsOf = (
  { arity, movableKeys, name }: typeof commands[number]
): ReadonlyArray<string> => {
  const words = name.split("|")
  const least = Math.abs(arity) - words.length
  // ZRANK has no option in Redis 7.0.
  const takesMore = arity < 0 && !/^z(rev)?rank$/.test(name)
  // Redis checks no key of a PFMERGE without sources.
  const counts = takesMore ? [name === "pfmerge" ? least + 1 : least, least + 2] : [least]
  // Redis checks no key at all if their number is invalid.
  const counted = (request: ReadonlyArray<string>) =>
    movableKeys?._tag === "Counted"
      ? request.with(movableKeys.index, `${request.length - movableKeys.index - 1}`)
      : request
  const lines = ARGUMENTS.flatMap((given) =>
    counts.map((count) => counted([...words, ...given.slice(0, count)]).join(" "))
  )
  return [...new Set(lines)]
}

describe("ACL DRYRUN", () => {
  it.live.skipIf(!RedisPair.isInstalled)(
    "agrees with Redis for every command that both have",
    () =>
      Effect.gen(function*() {
        const { admin: ours } = yield* Guarded.serve(USERS)
        const theirs = yield* Guarded.connect((yield* RedisPair.make).theirs)
        const known = yield* theirs.ask("COMMAND LIST")
        const shared = commands.filter(({ name }) => known!.includes(name))
        expect(shared.length).toBeGreaterThan(150)
        const requests = [...shared.flatMap(requestsOf), ...VARIABLE, "nope", "get", "client nope"]
        const differences: Array<string> = []
        for (const [user, rules] of Object.entries(USERS)) {
          expect(yield* theirs.ask(`ACL SETUSER ${user} ${rules}`)).toBe("OK")
          const lines = requests.map((line) => `ACL DRYRUN ${user} ${line}`)
          const [our, their] = yield* Effect.all([ours.all(...lines), theirs.all(...lines)])
          for (const [at, line] of lines.entries()) {
            if (our[at] !== their[at]) differences.push(`${line}: ${our[at]} / ${their[at]}`)
          }
        }
        expect(differences).toEqual([])
        for (const line of ["ACL DRYRUN nobody get a", "ACL CAT", "ACL CAT nope", "ACL CAT a b"]) {
          expect(yield* ours.ask(line)).toEqual(yield* theirs.ask(line))
        }
        for (const category of CATEGORIES) {
          const [our, their] = yield* Effect.forEach(
            [ours, theirs],
            (server) => server.ask(`ACL CAT ${category}`)
          )
          const among = (listed: Guarded.Value | undefined) =>
            shared.map(({ name }) => name).filter((name) => listed!.includes(name))
          expect(among(our)).toEqual(among(their))
        }
      })
  )

  it.live("foretells which commands on keys are refused, also in a transaction", () =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* Guarded.serve(USERS)
      const requests = [
        ...commands.filter(({ keys, name }) =>
          (keys?.[0] ?? 0) > 0 && !/subscribe|watch/.test(name)
        )
          .flatMap(requestsOf),
        ...VARIABLE
      ]
      const isRefused = (reply: Guarded.Value) => String(reply).startsWith("NOPERM")
      for (const user of ["reader", "writeKeys", "split"]) {
        const session = yield* logIn(user)
        const foretold = yield* admin.all(...requests.map((line) => `ACL DRYRUN ${user} ${line}`))
        const expected = foretold.map((reply) => reply !== "OK")
        expect((yield* session.all(...requests)).map(isRefused)).toEqual(expected)
        if ((yield* session.ask("MULTI")) !== "OK") continue
        expect((yield* session.all(...requests)).map(isRefused)).toEqual(expected)
      }
    }))
})
