/** What the server adds to scripts: permissions, its limit of work, tracking and receivers. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import * as EncodedRights from "../../../src/kv/acl/EncodedRights.ts"
import { serve } from "./Guarded.ts"

/** A request whose script has no spaces. */
const calling = (...words: ReadonlyArray<string>) =>
  `EVAL return(redis.pcall(unpack(ARGV))) 0 ${words.join(" ")}`

const DENIED = "ERR The user executing the script can't "
const NO_COMMAND = `${DENIED}run this command or subcommand`
const NO_KEY = `${DENIED}access at least one of the keys mentioned in the command arguments`
const NO_CHANNEL = `${DENIED}publish to the channel mentioned in the command`

const PATTERNS = "~app:* %R~read:* %W~write:* &news"

describe("a script of a user with rules", () => {
  it.live.each([
    ["most commands", `+@all -@dangerous +keys ${PATTERNS}`],
    ["few commands", `+eval +multi +exec +get +set +incr +publish +keys ${PATTERNS}`]
  ])("may call what the user may send, with %s", ([, rules]) =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* serve({ ann: rules! })
      yield* admin.ask("SET secret 1")
      const ann = yield* logIn("ann")
      const expected = Object.entries({
        "SET app:1 1": "OK",
        "GET secret": NO_KEY,
        "GET read:1": null,
        "SET read:1 1": NO_KEY,
        "SET write:1 1": "OK",
        "INCR write:1": NO_KEY,
        "FLUSHALL": NO_COMMAND,
        "PUBLISH news 1": "0",
        "PUBLISH other 1": NO_CHANNEL,
        "KEYS [as]*": ["app:1"]
      })
      const requests = expected.map(([line]) => calling(line))
      const replies = expected.map(([, reply]) => reply)
      expect(yield* ann.all(...requests)).toEqual(replies)
      expect((yield* ann.all("MULTI", ...requests, "EXEC")).at(-1)).toEqual(replies)
      expect(yield* admin.ask(calling("GET secret"))).toBe("1")
    }))

  it.live("has the rules that are in force at EXEC, also after WATCH", () =>
    Effect.gen(function*() {
      const { load, logIn } = yield* serve({ ann: "+@all ~*" })
      const ann = yield* logIn("ann")
      yield* ann.all("WATCH a", "MULTI", calling("SET a 1"))
      yield* load({ ann: "+@all -set ~*" })
      expect(yield* ann.ask("EXEC")).toEqual([NO_COMMAND])
    }))

  it.live("can ask for its permissions, and needs them for the keys that it declares", () =>
    Effect.gen(function*() {
      const ann = yield* (yield* serve({ ann: "+@all ~app:*" })).logIn("ann")
      const check = "EVAL_RO return(redis.acl_check_cmd('get',ARGV[1])) 0"
      expect(yield* ann.all(`${check} app:1`, `${check} other`, "EVAL return 1 other"))
        .toEqual(["1", null, expect.stringMatching(/^NOPERM/)])
    }))

  it.live("is refused if the rules are too long for an entry", () =>
    Effect.gen(function*() {
      const { logIn } = yield* serve({ ann: `+@all ~${"a".repeat(EncodedRights.LIMIT_BYTES)}` })
      const replies = yield* (yield* logIn("ann")).all(
        "EVAL return 0",
        "MULTI",
        "EVAL return 0",
        "EXEC"
      )
      expect(replies[0]).toMatch(/^NOPERM the rules of this user take more/)
      expect(replies[3]).toMatch(/^EXECABORT .* the rules of this user take more/)
    }))
})

describe("a script at a server", () => {
  it.live("has the server's limit of work, also in a transaction", () =>
    Effect.gen(function*() {
      const { admin } = yield* serve({}, { scriptWorkLimit: 2 ** 20 })
      const endless = "EVAL while(1)do\nend 0"
      const stopped = expect.stringContaining("limit of 1048576 bytes")
      expect(yield* admin.all(endless, "MULTI", endless, "EXEC"))
        .toEqual([stopped, "OK", "QUEUED", stopped])
    }))

  it.live("has a long reply written whole, before the next one", () =>
    Effect.gen(function*() {
      const { admin } = yield* serve({})
      const script = "local\tt={}for\ti=1,3000\tdo\tt[i]={i}end\treturn\tt"
      expect(yield* admin.all(`EVAL ${script} 0`, "PING"))
        .toEqual([Array.from({ length: 3000 }, (_, at) => [`${at + 1}`]), "PONG"])
    }))

  it.live("does not disturb the counts of receivers in its transaction", () =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* serve({})
      const subscriber = yield* logIn("admin")
      yield* subscriber.ask("SUBSCRIBE news")
      const replies = yield* admin.all(
        "MULTI",
        calling("PUBLISH news a"),
        "PUBLISH other b",
        "EXEC"
      )
      expect(replies.at(-1)).toEqual(["1", "0"])
      expect(yield* subscriber.next).toEqual(["message", "news", "a"])
    }))

  it.live.each([["EVAL"], ["EVAL_RO"], ["MULTI", "EVAL", "EXEC"]])(
    "has the keys that it declares tracked: %#",
    (names) =>
      Effect.gen(function*() {
        const { admin, logIn } = yield* serve({})
        const reader = yield* logIn("admin")
        const script = " return(redis.call('get',KEYS[1])) 1 a"
        yield* admin.ask("SET a 1")
        yield* reader.all("HELLO 3", "CLIENT TRACKING ON")
        yield* reader.all(...names.map((name) => name.startsWith("EVAL") ? name + script : name))
        expect(yield* reader.ask("PING")).toBe("PONG")
        yield* admin.ask("SET a 2")
        expect(yield* reader.next).toEqual(["invalidate", ["a"]])
      })
  )
})
