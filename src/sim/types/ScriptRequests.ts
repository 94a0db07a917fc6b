/**
 * Requests that run, load, kill and flush scripts and functions. They turn what they see into data,
 * so a reply that differs between replicas makes their states differ.
 */
import { sha1 } from "../../base/bytes/Sha1.ts"
import * as Command from "../../contract/Command.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import * as Machine from "../../kv/Machine.ts"
import { Store } from "../../kv/store/Store.ts"
import { NEWEST } from "../../raft/FeatureLevel.ts"
import type { Draw } from "../Application.ts"
import { oneOf, weighted } from "../cache/CacheDraws.ts"
import * as Counter from "../clients/Counter.ts"

/** Each gets a key for its result, and a random command as its arguments. */
const SCRIPTS: ReadonlyArray<string> = [
  "return redis.call(unpack(ARGV))",
  `local seen = cmsgpack.pack(redis.pcall(unpack(ARGV)))
   redis.call("set", KEYS[1], redis.sha1hex(seen))
   return #seen`,
  `redis.setresp(3)
   local seen, names = redis.pcall(unpack(ARGV)), {}
   for name in pairs(type(seen) == "table" and (seen.map or seen.set) or {}) do
     names[#names + 1] = tostring(name)
   end
   return redis.call("set", KEYS[1], table.concat(names, " ") .. tostring({}))`,
  `redis.call("set", KEYS[1], cjson.encode({ math.random(1000), redis.call("time") }))
   return redis.call("get", KEYS[1])`,
  `for _ = 1, 3 do redis.pcall(unpack(ARGV)) end
   error("the writes stay")`,
  `local calls = coroutine.wrap(function()
     while true do coroutine.yield(cmsgpack.pack(redis.pcall(unpack(ARGV)))) end
   end)
   return redis.call("set", KEYS[1], redis.sha1hex(calls() .. calls()))`,
  `redis.pcall("select", #ARGV % 3)
   return redis.call(unpack(ARGV))`,
  // The next scripts go on trial, and write in several steps, so replicas stop them after different
  // writes.
  `for step = 1, 4 do
     redis.pcall(unpack(ARGV))
     redis.call("publish", "steps", redis.call("rpush", KEYS[1] .. "s", step))
     redis.call("setrange", "text", 100, step)
     for _ = 1, 12000 do end
   end
   return redis.call("ltrim", KEYS[1] .. "s", -6, -1)`,
  `redis.pcall(unpack(ARGV))
   redis.call("set", KEYS[1], 0)
   -- Below feature level 7 a flush stays, and only clients may change their counter.
   if #ARGV == 2 and redis.call("exists", "${Counter.KEY}") == 0 then redis.call("flushall") end
   while true do
     redis.call("setrange", "text", 100, redis.call("incr", KEYS[1]))
     for _ = 1, 2000 do end
   end`
]

/** Each script has this many variants, so that the table of scripts must drop some. */
const VARIANTS = 2

const drawScript = oneOf(
  ...SCRIPTS.flatMap((text) => Array.from({ length: VARIANTS }, (_, nth) => `${text} -- ${nth}`))
)

/** An endless script must end below feature level 7, too, and take little time. */
const drawWorkBytes = oneOf(15_000, 40_000, 600_000, 600_000)

export const drawSettings = (draw: Draw): Command.ScriptSettings => ({
  workBytes: drawWorkBytes(draw),
  rights: new Uint8Array()
})

type Form = (script: string, call: Command.Words) => Command.Words

const running = (name: string, nameOf = (script: string) => script): Form => (script, call) =>
  Command.words(name, nameOf(script), "1", "result", ...call)

/** The variants of a script are the same library, so they replace each other. */
const functionOf = (script: string): string =>
  `f${SCRIPTS.findIndex((text) => script.startsWith(text))}`

/** The function also writes a local of its library, which must not survive the call. */
const libraryOf = (script: string): string => `#!lua name=${functionOf(script)}
   local calls = 0
   redis.register_function("${functionOf(script)}", function(KEYS, ARGV)
     calls = calls + 1
     redis.call("set", KEYS[1], calls)
     ${script}
   end)
   redis.register_function({
     function_name = "${functionOf(script)}r",
     flags = { "no-writes" },
     callback = function(_, ARGV) return { calls, redis.pcall(unpack(ARGV)) } end
   })`

/** What FUNCTION DUMP replies if this is the only library. */
const payloadOf = (script: string): Uint8Array => {
  const store = new Store()
  const run = (...words: ReadonlyArray<string>) =>
    Machine.apply(store, Command.encodeCall(Command.words("function", ...words)), 1, NEWEST)
  run("load", libraryOf(script))
  return (EncodedReply.read(run("dump")) as { readonly value: Uint8Array }).value
}

const drawForm = weighted<Form>(
  [12, running("eval")],
  [12, running("evalsha", sha1)],
  [1, running("eval_ro")],
  [3, running("evalsha_ro", sha1)],
  [3, (script) => Command.words("script", "load", script)],
  [2, (script) => Command.words("script", "exists", sha1(script))],
  [2, () => Command.words("script", "kill")],
  [1, () => Command.words("script", "flush")],
  [12, running("fcall", functionOf)],
  [2, running("fcall_ro", (script) => `${functionOf(script)}r`)],
  [8, (script) => Command.words("function", "load", "replace", libraryOf(script))],
  [1, (script) => Command.words("function", "delete", functionOf(script))],
  [1, () => Command.words("function", "list", "withcode")],
  [1, () => Command.words("function", "dump")],
  [1, (script) => Command.words("function", "restore", payloadOf(script), "replace")],
  [1, () => Command.words("function", "flush")],
  [1, () => Command.words("function", "kill")]
)

/** `call` is the command that the script gets as its arguments. */
export const around = (call: Command.Words, draw: Draw): Command.Words =>
  drawForm(draw)(drawScript(draw), call)
