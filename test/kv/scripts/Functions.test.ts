/** Libraries of functions. redis/conversations/ScriptWords.ts compares their replies with Redis's. */
import { describe, expect, it } from "@effect/vitest"
import { finish } from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as Footer from "../../../src/kv/rdb/Footer.ts"
import { Version } from "../../../src/kv/rdb/Format.ts"
import { Output } from "../../../src/kv/rdb/Output.ts"
import * as LibraryPayload from "../../../src/kv/scripts/LibraryPayload.ts"
import { isVerdict } from "../../../src/kv/scripts/Trial.ts"
import { TEXT_LIMIT_BYTES } from "../../../src/kv/store/ScriptTable.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { ScriptReplica } from "./ScriptReplica.ts"

const libraryOf = (name: string, functions: Readonly<Record<string, string>>, top = ""): string =>
  [
    `#!lua name=${name}`,
    top,
    ...Object.entries(functions).map(([name, body]) =>
      `redis.register_function("${name}", function(keys, args) ${body} end)`
    )
  ].join("\n")

const COUNTING = libraryOf(
  "counting",
  {
    add: "return redis.call('incrby', keys[1], args[1])",
    calls: "calls = calls + 1 return calls",
    endless: "redis.call('incr', 'a') while true do end"
  },
  `local calls = 0
redis.register_function{ function_name = "Get", description = "", flags = { "no-writes" },
  callback = function(keys) return redis.call("get", keys[1]) end }`
)

const loaded = (): ScriptReplica => {
  const replica = new ScriptReplica()
  expect(replica.send("FUNCTION", "LOAD", COUNTING)).toBe("counting")
  return replica
}

const payloadOf = (texts: ReadonlyArray<string>): Uint8Array =>
  finish(LibraryPayload.write(texts.map((text) => ({ name: "", sha: "", text, functions: [] }))))

const namesIn = ({ store }: ScriptReplica): ReadonlyArray<string> =>
  store.scripts.libraries.all().map(({ name }) => name)

describe("a function", () => {
  it("gets its keys and arguments, and is found in any case", () => {
    const replica = loaded()
    expect(replica.send("FCALL", "ADD", "1", "a", "5")).toBe(5)
    expect(replica.send("FCALL_RO", "get", "1", "a")).toBe("5")
    expect(replica.send("FCALL_RO", "add", "1", "a", "5")).toMatch(/with write flag/)
  })

  it("keeps nothing between calls", () => {
    expect(loaded().exec(["FCALL", "calls", "0"], ["FCALL", "calls", "0"])).toEqual([1, 1])
  })

  it("is put on trial by its name, and is undone if it is stopped", () => {
    const replica = loaded()
    replica.judge = (trial) => {
      expect(trial).toMatchObject({ sha: "endless", call: Command.words("FCALL", "endless", "0") })
      trial.dismiss()
    }
    expect(replica.send("FCALL", "endless", "0")).toMatch(/changed nothing: .* FUNCTION KILL$/)
    expect(replica.send("EXISTS", "a")).toBe(0)
    expect(isVerdict(Command.encodeCall(Command.words("Function", "KILL")))).toBe(true)
  })

  it("is refused by a full store, unless it only reads", () => {
    const replica = loaded()
    replica.send("SET", "a", "1")
    replica.apply({ _tag: "Memory", limitBytes: 1, evicted: [] })
    expect(replica.send("FCALL", "calls", "0")).toMatch(/^OOM/)
    expect(replica.send("FUNCTION", "LOAD", "REPLACE", COUNTING)).toMatch(/^OOM/)
    expect(replica.send("FCALL", "get", "1", "a")).toBe("1")
  })
})

describe("a library", () => {
  it("is the same after a snapshot, and so is the work of a call", () => {
    const replica = loaded()
    const other = replica.reloaded()
    expect(other.store.scripts.libraries.all()).toEqual(replica.store.scripts.libraries.all())
    expect(digest(other.store)).toBe(digest(replica.store))
    expect(digest(other.store)).not.toBe(digest(new ScriptReplica().store))
    const leastWork = (each: ScriptReplica): number => {
      for (let workBytes = 0;; workBytes += 100) {
        each.settings = { workBytes, rights: new Uint8Array() }
        if (each.send("FCALL", "calls", "0") === 1) return workBytes
      }
    }
    expect(leastWork(other)).toBe(leastWork(replica))
  })

  it("stays until FUNCTION FLUSH", () => {
    const replica = loaded()
    replica.exec(["FLUSHALL"], ["SCRIPT", "FLUSH"])
    expect(namesIn(replica)).toEqual(["counting"])
    replica.send("FUNCTION", "FLUSH")
    expect(replica.send("FCALL", "calls", "0")).toBe("ERR Function not found")
  })

  it("is no script, although it has been compiled", () => {
    expect(loaded().eval(COUNTING)).toMatch(/^ERR Unknown lua shebang option/)
  })

  it.each([
    ["fails", "local a = nil + 1", /registering functions: ERR user_function:2: attempt/],
    ["reaches for data", "redis.call('time')", /nonexistent global variable 'call'/],
    ["never ends", "while true do end", /FUNCTION LOAD timeout/],
    ["needs much memory", "local a = ('a'):rep(1e8)", /FUNCTION LOAD timeout/],
    ["is too long", " ".repeat(TEXT_LIMIT_BYTES), /longer than 262144 bytes/],
    ["has a name twice", "redis.register_function('ONE', redis.log)", /already exists in the/]
  ])("that %s replaces nothing", (_, top, error) => {
    const replica = loaded()
    const before = digest(replica.store)
    const text = libraryOf("counting", { one: "" }, top)
    expect(replica.send("FUNCTION", "LOAD", "REPLACE", text)).toMatch(error)
    expect(digest(replica.store)).toBe(before)
  })

  it("needs room in the table, which a deleted or replaced one gives back", () => {
    const replica = new ScriptReplica()
    const load = (name: string) =>
      replica.send(
        "FUNCTION",
        "LOAD",
        "REPLACE",
        `#!lua name=${name}
        redis.register_function{ function_name = "${name}", callback = redis.log,
          description = ("a"):rep(1.5e6) }`
      )
    expect(["a", "b", "b"].map(load)).toEqual(["a", "b", "b"])
    expect(load("c")).toMatch(/more than 4194304 bytes together/)
    replica.send("FUNCTION", "DELETE", "a")
    expect(load("c")).toBe("c")
  })
})

describe("FUNCTION RESTORE", () => {
  const OTHER = libraryOf("other", { other: "" })
  const restore = (
    replica: ScriptReplica,
    texts: ReadonlyArray<string>,
    ...policy: Array<string>
  ) =>
    replica.apply({
      _tag: "Call",
      words: Command.words("FUNCTION", "RESTORE", payloadOf(texts), ...policy)
    })

  it("appends, replaces or flushes", () => {
    const replica = loaded()
    expect(restore(replica, [OTHER, COUNTING])).toBe("ERR Library counting already exists")
    expect(namesIn(replica)).toEqual(["counting"])
    restore(replica, [OTHER, COUNTING], "REPLACE")
    expect(namesIn(replica)).toEqual(["other", "counting"])
    restore(replica, [OTHER], "FLUSH")
    expect(namesIn(replica)).toEqual(["other"])
  })

  it("changes nothing if one library is refused, or if it is stopped", () => {
    const replica = loaded()
    expect(restore(replica, [OTHER, libraryOf("b", { add: "" })])).toMatch(/add already exists/)
    expect(restore(replica, [OTHER, "a"], "FLUSH")).toMatch(/Missing library metadata/)
    expect(restore(replica, Array(20_000).fill(""))).toMatch(/bytes together/)
    replica.judge = (trial) => trial.dismiss()
    expect(restore(replica, [OTHER + " ".repeat(100_000)], "FLUSH")).toMatch(/changed nothing/)
    expect(namesIn(replica)).toEqual(["counting"])
  })

  it("refuses a payload that is cut off, even with a valid checksum", () => {
    const body = payloadOf([OTHER]).subarray(0, -Footer.BYTES)
    for (let length = 1; length < body.length; length++) {
      const output = new Output()
      output.bytes(body.subarray(0, length))
      const payload = finish(Footer.add(output, Version.REDIS_7_0))
      expect(finish(LibraryPayload.read(payload))).toMatch(/cut off/)
    }
  })
})

describe("below the feature level of functions", () => {
  it("there are no libraries and no coroutines", () => {
    const replica = new ScriptReplica()
    const script = "return coroutine.wrap(function() return redis.call('incr', 'a') end)()"
    expect(replica.eval(script)).toBe(1)
    replica.featureLevel = Levels.FUNCTIONS - 1
    expect(replica.eval(script)).toMatch(/'coroutine.wrap' is not supported/)
    expect(replica.send("FUNCTION", "LOAD", COUNTING)).toMatch(/^ERR/)
    expect(namesIn(replica)).toEqual([])
  })
})
