import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import * as Pattern from "../../../src/base/bytes/Pattern.ts"
import * as Denials from "../../../src/kv/acl/Denials.ts"
import { PatternList } from "../../../src/kv/acl/PatternList.ts"
import * as KeySlot from "../../../src/redis/state/KeySlot.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"
import * as FakeServer from "../FakeServer.ts"
import { request } from "../RawClient.ts"
import { connect, HASH, PASSWORD, serve, textOf } from "./Guarded.ts"

const APP = "+@all -@dangerous ~app:* &news &app:*"

const NO_KEY = "NOPERM this user has no permissions to access one of the keys used as arguments"
const NO_CHANNEL = NO_KEY.replace("keys", "channels")
const noCommand = (name: string) =>
  `NOPERM this user has no permissions to run the '${name}' command`
const WRONGPASS = "WRONGPASS invalid username-password pair or user is disabled."

describe("a user with rules", () => {
  it.live("has its permissions from the request after AUTH or HELLO, until RESET", () =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* serve({ ann: APP })
      for (const login of ["AUTH", "HELLO 2 AUTH"]) {
        const session = yield* logIn("admin")
        const [, ...replies] = yield* session.all(
          `${login} ann ${PASSWORD}`,
          "SET other 1",
          "CONFIG GET port",
          "RESET",
          "GET app:1",
          `AUTH admin ${PASSWORD}`,
          "GET other"
        )
        expect(replies).toEqual(
          [NO_KEY, noCommand("config|get"), "RESET", "NOAUTH Authentication required.", "OK", null]
        )
      }
      expect(yield* admin.ask("DBSIZE")).toBe("0")
    }))

  it.live("has its permissions after a transaction that contains AUTH", () =>
    Effect.gen(function*() {
      const { admin } = yield* serve({ ann: APP })
      expect(yield* admin.all("MULTI", `AUTH ann ${PASSWORD}`, "EXEC", "SET other 1"))
        .toEqual(["OK", "QUEUED", ["OK"], NO_KEY])
    }))

  it.live("cannot run an operator's command that follows AUTH within a transaction", () =>
    Effect.gen(function*() {
      const { admin } = yield* serve({ ann: APP })
      const replies = yield* admin.all("MULTI", `AUTH ann ${PASSWORD}`, "ACL USERS", "EXEC")
      expect(replies.at(-1)).toEqual(["OK", noCommand("acl|users")])
    }))

  it.live("cannot log in while it is off", () =>
    Effect.gen(function*() {
      const { where } = yield* serve({ ann: `off ${APP}` })
      expect(yield* (yield* connect(where)).ask(`AUTH ann ${PASSWORD}`)).toBe(WRONGPASS)
    }))

  it.live("may be \"default\", with the password that is given separately", () =>
    Effect.gen(function*() {
      const { where } = yield* serve({ default: APP }, { password: "other" })
      expect(yield* (yield* connect(where)).all(`AUTH ${PASSWORD}`, "AUTH other", "GET a"))
        .toEqual([WRONGPASS, "OK", NO_KEY])
    }))

  it.live("is shown with its rules by ACL LIST and ACL GETUSER", () =>
    Effect.gen(function*() {
      const { admin } = yield* serve({ ann: "off +@READ -keys %R~a ~b &news", bob: "on" })
      expect(yield* admin.ask("ACL LIST")).toEqual([
        "user admin on ~* &* +@all",
        "user ann off %R~a ~b resetchannels &news -@all +@read -keys",
        "user bob on resetchannels -@all"
      ])
      expect(yield* admin.ask("ACL GETUSER ann")).toEqual(
        Object.entries({
          flags: ["off"],
          passwords: [],
          commands: "-@all +@read -keys",
          keys: "%R~a ~b",
          channels: "&news",
          selectors: []
        }).flat()
      )
    }))

  it.live("must be permitted to read a key whose value it compares or counts", () =>
    Effect.gen(function*() {
      const ann = yield* (yield* serve({ ann: "+@all %W~a" })).logIn("ann")
      expect(yield* ann.ask("SET a 1")).toBe("OK")
      for (
        const line of [
          "SET a 2 IFEQ 1",
          "SET a 2 ifne 1",
          "DELEX a IFEQ 1",
          "RATELIMIT a WINDOW 1 1 1"
        ]
      ) {
        expect(yield* ann.ask(line)).toBe(NO_KEY)
      }
    }))

  it.live("cannot change the cluster without @dangerous, but can choose how it reads", () =>
    Effect.gen(function*() {
      const ann = yield* (yield* serve({ ann: APP })).logIn("ann")
      for (
        const line of [
          "add n2=a:1",
          "remove n1",
          "replace n1 n2=a:1",
          "transfer",
          "snapshot",
          "backup"
        ]
      ) {
        expect(yield* ann.ask(`RAFT ${line}`)).toBe(noCommand(`raft|${line.split(" ")[0]}`))
      }
      expect(yield* ann.all("RAFT READS stale", "RAFT READ stale GET app:1")).toEqual([
        "stale",
        null
      ])
    }))

  it.live("must be permitted to read all keys for a backup", () =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* serve({ ann: "+@all ~app:* %W~*", bob: "+raft|backup %R~*" })
      expect(yield* (yield* logIn("ann")).ask("RAFT BACKUP")).toMatch(/^NOPERM .* read all keys/)
      expect(yield* admin.ask("ACL DRYRUN bob RAFT BACKUP")).toBe("OK")
    }))

  it.live("needs the permissions for the command within RAFT READ", () =>
    Effect.gen(function*() {
      const ann = yield* (yield* serve({ ann: APP })).logIn("ann")
      const lines = ["GET other", "KEYS *", "SUBSCRIBE other"].map((line) =>
        `RAFT READ linearizable ${line}`
      )
      expect(yield* ann.all(lines[0]!, "SET app:1 1", ...lines.slice(1)))
        .toEqual([NO_KEY, "OK", noCommand("keys"), NO_CHANNEL])
    }))

  it.live("has its whole transaction discarded if a command is refused", () =>
    Effect.gen(function*() {
      const ann = yield* (yield* serve({ ann: APP })).logIn("ann")
      expect(
        yield* ann.all("WATCH other", "MULTI", "SET app:1 1", "GET other", "EXEC", "GET app:1")
      )
        .toEqual([NO_KEY, "OK", "QUEUED", NO_KEY, expect.stringMatching(/^EXECABORT/), null])
    }))

  it.live("subscribes only to its channels, and to the very patterns that it has", () =>
    Effect.gen(function*() {
      const ann = yield* (yield* serve({ ann: APP })).logIn("ann")
      const refused = [
        "PUBLISH other 1",
        "SUBSCRIBE news other",
        "PSUBSCRIBE *",
        "PSUBSCRIBE app:?"
      ]
      expect(yield* ann.all(...refused)).toEqual(refused.map(() => NO_CHANNEL))
      expect(yield* ann.all("SUBSCRIBE app:1", "PSUBSCRIBE app:*"))
        .toEqual([["subscribe", "app:1", "1"], ["psubscribe", "app:*", "2"]])
    }))
})

describe("a user with key patterns", () => {
  const others = Array.from({ length: 500 }, (_, at) => `other:${at} 1`).join(" ")

  it.live("sees only its own keys in lists of keys", () =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* serve({ ann: "+@all ~app:*" })
      const ann = yield* logIn("ann")
      yield* admin.ask(`MSET ${others}`)
      expect(yield* ann.ask("RANDOMKEY")).toBeNull()
      yield* admin.ask("SET app:1 1")
      const slot = KeySlot.of(Buffer.from("other:1"))
      expect(
        yield* ann.all(
          "KEYS *",
          "SCAN 0 COUNT 1000",
          "SCAN 0 COUNT 1000 MATCH *:1",
          "RANDOMKEY",
          "RAFT READ stale KEYS *:1",
          `CLUSTER GETKEYSINSLOT ${slot} 10`,
          "KEYS *",
          "SET app:2 1"
        )
      ).toEqual(
        [["app:1"], ["0", ["app:1"]], ["0", ["app:1"]], "app:1", ["app:1"], [], ["app:1"], "OK"]
      )
      yield* ann.ask("MULTI")
      for (const line of ["KEYS *", "SCAN 0", "RANDOMKEY"]) {
        expect(yield* ann.ask(line)).toMatch(/^NOPERM .* outside of MULTI/)
      }
    }))

  it.live("receives keyspace notifications only for its own keys", () =>
    Effect.gen(function*() {
      const rules = { ann: "+@all ~app:* &*" }
      const { admin, logIn } = yield* serve(rules, { notifyKeyspaceEvents: "KEA" })
      const ann = yield* logIn("ann")
      yield* ann.all("SUBSCRIBE __keyevent@0__:set", "PSUBSCRIBE __keyspace@0__:*")
      yield* admin.all("SET other 1", "SET app:1 1")
      expect(yield* Effect.all([ann.next, ann.next])).toEqual([
        ["pmessage", "__keyspace@0__:*", "__keyspace@0__:app:1", "set"],
        ["message", "__keyevent@0__:set", "app:1"]
      ])
    }))

  it.live("receives invalidations only for its own keys, also by BCAST and REDIRECT", () =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* serve({ ann: APP })
      const [direct, source, target] = yield* Effect.all([logIn("ann"), logIn("ann"), logIn("ann")])
      const id = yield* target.ask("CLIENT ID")
      yield* target.ask("SUBSCRIBE news")
      yield* direct.all("HELLO 3", "CLIENT TRACKING ON BCAST")
      yield* source.ask(`CLIENT TRACKING ON BCAST REDIRECT ${id}`)
      yield* admin.ask("SET other 1")
      yield* admin.ask("MSET other 2 app:1 1")
      expect(yield* direct.next).toEqual(["invalidate", ["app:1"]])
      expect(yield* target.next).toEqual(["message", "__redis__:invalidate", ["app:1"]])
    }))

  it.live("is told that all keys have changed if another user redirects a key to it", () =>
    Effect.gen(function*() {
      const { admin, logIn } = yield* serve({ ann: APP })
      const ann = yield* logIn("ann")
      const [id] = yield* ann.all("CLIENT ID", "HELLO 3")
      yield* admin.all(`CLIENT TRACKING ON REDIRECT ${id}`, "GET other", "SET other 1")
      expect(yield* ann.next).toEqual(["invalidate", null])
    }))

  it("has a limit on the work for one name, however many patterns it has", () => {
    const patterns = new PatternList(Array.from({ length: 1000 }, (_, at) => `*aaaaaaaa${at}`))
    expect(patterns.isMatch("a".repeat(60_000))).toBe(false)
    expect(patterns.steps).toBeLessThanOrEqual(2 * Pattern.STEPS_LIMIT + 1)
  })

  it.live("has a limit on the work for one request", () =>
    Effect.gen(function*() {
      const ann = yield* (yield* serve({ ann: "+@all ~*aaaaaaaab" })).logIn("ann")
      const key = `${"a".repeat(5_000)}b`
      const keys = ` ${key}`.repeat(Denials.STEPS_LIMIT / 40_000)
      expect(yield* ann.all(`EXISTS ${key}`, `EXISTS${keys}`))
        .toEqual(["0", expect.stringMatching(/^NOPERM .* Send fewer at once$/)])
    }))
})

describe("ACL LOAD", () => {
  it.live("changes the permissions of open connections, and adds users", () =>
    Effect.gen(function*() {
      const { load, logIn } = yield* serve({ ann: "", bob: APP })
      const [ann, bob] = yield* Effect.all([logIn("ann"), logIn("bob")])
      expect(yield* load({ ann: APP, bob: "", eve: APP })).toBe("OK")
      expect(yield* ann.ask("GET other")).toBe(NO_KEY)
      expect(yield* bob.ask("GET other")).toBeNull()
      expect(yield* (yield* logIn("eve")).ask("ACL WHOAMI")).toBe("eve")
    }))

  it.live("applies to requests that change nothing, and to the calls of such scripts", () =>
    Effect.gen(function*() {
      const { load, logIn } = yield* serve({ ann: "" })
      const ann = yield* logIn("ann")
      const idle = ["LPOP other", "EVAL return(redis.call('lpop','other')) 0"]
      for (const line of [...idle, ...idle]) expect(yield* ann.ask(line)).toBeNull()
      yield* load({ ann: APP })
      expect(yield* ann.all(...idle)).toEqual([NO_KEY, expect.stringMatching(/can't access/)])
    }))

  it.live("ends a wait for a key that the user may not read any more", () =>
    Effect.gen(function*() {
      const { admin, load, logIn } = yield* serve({ ann: "" })
      const ann = yield* logIn("ann")
      const waiting = yield* Effect.forkChild(ann.ask("BZPOPMIN other 0"))
      yield* Effect.repeat(admin.ask("CLIENT LIST"), { until: (all) => /flags=b/.test(`${all}`) })
      yield* load({ ann: APP })
      expect(yield* Fiber.join(waiting)).toBe(NO_KEY)
    }))

  it.live("applies to the requests that were sent together with it", () =>
    Effect.gen(function*() {
      const { admin, usersFile } = yield* serve({})
      writeFileSync(usersFile, `admin ${HASH} ${APP}`)
      expect(yield* admin.all("ACL LOAD", "SET other 1")).toEqual(["OK", NO_KEY])
    }))

  it.live("withdraws a password that was used before", () =>
    Effect.gen(function*() {
      const { admin, load } = yield* serve({})
      expect(yield* load(`admin ${HASH.replace(/\$[^$]+$/, "$$a2V5")}`)).toBe("OK")
      expect(yield* admin.ask(`AUTH admin ${PASSWORD}`)).toBe(WRONGPASS)
    }))

  it.live("takes a hash that scrypt refuses, which then matches no password", () =>
    Effect.gen(function*() {
      const { admin, load } = yield* serve({})
      expect(yield* load(`admin ${HASH.replace("ln=1,r=8", "ln=16,r=1")}`)).toBe("OK")
      expect(yield* admin.ask(`AUTH admin ${PASSWORD}`)).toBe(WRONGPASS)
    }))

  it.live("closes the connections of users that are removed or off, its own last", () =>
    Effect.gen(function*() {
      const { admin, load, logIn } = yield* serve({ ann: APP, bob: APP })
      const [ann, bob] = yield* Effect.all([logIn("ann"), logIn("bob")])
      expect(yield* load(`bob ${HASH} off ${APP}`)).toBe("OK")
      for (const { next } of [ann, bob, admin]) expect(yield* next).toBe("(closed)")
    }))

  it.live("closes the connections that lose a subscription or invalidations", () =>
    Effect.gen(function*() {
      const { admin, load, logIn } = yield* serve({ ann: APP })
      const after = (line: string) => Effect.tap(logIn("ann"), (ann) => ann.ask(line))
      const kept = yield* after("SUBSCRIBE news")
      const lines = [
        "SUBSCRIBE app:1",
        "SSUBSCRIBE app:1",
        "PSUBSCRIBE app:*",
        "CLIENT TRACKING ON"
      ]
      const closed = yield* Effect.forEach(lines, after)
      yield* load({ ann: "+@all ~app:1 &news" })
      for (const { next } of closed) expect(yield* next).toBe("(closed)")
      yield* admin.ask("PUBLISH news 1")
      expect(yield* kept.next).toEqual(["message", "news", "1"])
    }))

  it.live("makes EXEC discard a transaction only if a command has lost its permission", () =>
    Effect.gen(function*() {
      const { admin, load, logIn } = yield* serve({ ann: "" })
      const [one, other] = yield* Effect.all([logIn("ann"), logIn("ann")])
      yield* one.all("MULTI", "SET app:1 1", "SET other 1")
      yield* other.all("MULTI", "SET app:2 1", "EXPIRE app:2 100")
      yield* load({ ann: APP })
      expect(yield* one.ask("EXEC")).toBe(`EXECABORT Transaction discarded because of: ${NO_KEY}`)
      expect(yield* other.ask("EXEC")).toEqual(["OK", "1"])
      expect(yield* admin.ask("KEYS *")).toEqual(["app:2"])
    }))

  it.live.each([
    ["GET other"],
    ["MULTI; GET other; EXEC"],
    ["WATCH app:1; MULTI; GET other; EXEC"],
    // This transaction enters the log, but only after the reply to WATCH.
    ["WATCH app:1; UNWATCH; MULTI; GET other; PING; EXEC"]
  ])(
    "applies to %s, which waits because its client does not read its replies",
    ([requests]) =>
      Effect.gen(function*() {
        const { admin, load, logIn } = yield* serve({ ann: "" })
        yield* admin.all("SETRANGE app:long 4000000 x", "SET other secret")
        const { raw } = yield* logIn("ann")
        raw.socket.pause()
        const all = [...Array<string>(8).fill("GET app:long"), ...requests!.split("; ")]
        raw.socket.end(all.map((line) => request(...line.split(" "))).join(""))
        yield* Effect.repeat(admin.ask("CLIENT LIST"), {
          until: (list) => /omem=[1-9].* user=ann/.test(String(list))
        })
        yield* load({ ann: APP })
        raw.socket.resume()
        expect((yield* Effect.promise(() => raw.ended())).slice(-200)).toContain(NO_KEY)
      })
  )

  it.live.each(
    [
      ["changed", APP, /EXECABORT .* have changed while its scripts waited/],
      ["the same", `${APP} ~other`, /secret/]
    ] as const
  )(
    "discards a waiting script only if its rights are not the same: %s",
    ([, rules, reply]) =>
      Effect.gen(function*() {
        const { admin, load, logIn } = yield* serve({ ann: `${APP} ~other` })
        yield* admin.all("SETRANGE app:long 4000000 x", "SET other secret")
        const { raw } = yield* logIn("ann")
        raw.socket.pause()
        raw.socket.end(
          request("GET", "app:long").repeat(8) + request("WATCH", "app:1") + request("MULTI") +
            request("EVAL", "return redis.call('get', 'other')", "0") + request("EXEC")
        )
        yield* Effect.repeat(admin.ask("CLIENT LIST"), {
          until: (list) => /omem=[1-9].* user=ann/.test(String(list))
        })
        yield* load({ ann: rules })
        raw.socket.resume()
        expect((yield* Effect.promise(() => raw.ended())).slice(-200)).toMatch(reply)
      })
  )

  it.live.each([["GET other"], ["MULTI; GET other; EXEC"]])(
    "applies to %s, which runs early because a later write is applied",
    ([requests]) =>
      Effect.gen(function*() {
        const usersFile = join(yield* temporaryFolder, "users")
        writeFileSync(usersFile, textOf({ ann: "" }))
        const { node, where } = yield* FakeServer.serve({ usersFile })
        const [admin, ann] = yield* Effect.all([connect(where), connect(where)])
        yield* admin.all(`AUTH admin ${PASSWORD}`, "SET other secret")
        yield* ann.ask(`AUTH ann ${PASSWORD}`)
        const before = node.calls.length
        node.held = true
        const replies = yield* Effect.forkChild(ann.all(...requests!.split("; "), "SET app:1 1"))
        const calls = yield* Effect.promise(() => node.called(before + 2))
        writeFileSync(usersFile, textOf({ ann: APP }))
        yield* admin.ask("ACL LOAD")
        calls[before + 1]!.answer()
        expect((yield* Fiber.join(replies)).slice(-2)).toEqual([
          expect.stringContaining(NO_KEY),
          "OK"
        ])
      })
  )

  it.live("keeps the users if the file is wrong, empty or missing", () =>
    Effect.gen(function*() {
      const { admin, load, usersFile } = yield* serve({ ann: APP })
      const before = yield* admin.ask("ACL LIST")
      expect(yield* load({ ann: "", bob: "+gett" })).toBe(
        `ERR ${usersFile}: line 3: the rule +gett names no command or subcommand. ` +
          "COMMAND LIST lists the commands. The previous users stay in force"
      )
      expect(yield* load("")).toMatch(/^ERR \S+ lists no users, .* stay in force$/)
      rmSync(usersFile)
      expect(yield* admin.ask("ACL LOAD")).toMatch(/^ERR cannot read .*: ENOENT/)
      expect(yield* admin.ask("ACL LIST")).toEqual(before)
    }))
})
