/**
 * Random requests for scripts and functions: what `redis.*` does, and how values and replies are
 * converted. The language and its libraries have a comparison of their own.
 */
import * as fc from "fast-check"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import { sha1 } from "../../../src/base/bytes/Sha1.ts"
import { finish } from "../../../src/base/Steps.ts"
import * as LibraryPayload from "../../../src/kv/scripts/LibraryPayload.ts"
import { coroutineExamples, PRELUDE } from "../../kv/lua/Examples.ts"
import type { Vocabulary } from "./Grammar.ts"
import { anyKey, phrase, shortValue, texts } from "./Grammar.ts"

/** Few, so that EVALSHA often finds one. */
const FREQUENT = [
  "return {KEYS, ARGV}",
  "return redis.call('incr', KEYS[1])",
  "#!lua flags=no-writes\nreturn redis.call('get', KEYS[1])"
]

const returned = texts(
  ..."nil true false 1.9 -1.9 -0.1 2^53+2 1e30 -1e30 0/0 '' type {} {1,nil,3} {a=1}".split(" "),
  "{true, false, {1, {'a'}}}",
  "{ok = 'a\\r\\nb'}",
  "{ok = 1}",
  "{err = 'MY own\\r\\n'}",
  "{{err = 'A b\\0c'}, {ok = 'OK'}}",
  "{double = 0.1}",
  "{double = 1/0}",
  "{double = '1'}",
  "{big_number = '12\\n3'}",
  "{verbatim_string = {format = 'md', string = 'a\\nb'}}",
  "{verbatim_string = {format = 'txt'}}",
  "{map = {a = {1}}}",
  "{set = {a = false}}",
  "setmetatable({}, {__index = function() return 'x' end})",
  "redis.error_reply(ARGV[1])",
  "redis.error_reply('-A b')",
  "redis.status_reply(ARGV[1])",
  "redis.sha1hex(ARGV[1])",
  "redis.sha1hex()",
  "redis.log(redis.LOG_DEBUG, 'a')",
  "redis.log(4, 'a')",
  "redis.log('a', 'a')",
  "redis.log(1)",
  "redis.setresp(4)",
  "redis.setresp()",
  "redis.set_repl(redis.REPL_ALL)",
  "redis.set_repl(4)",
  "redis.replicate_commands()",
  "redis.acl_check_cmd('get', 'a')",
  "redis.acl_check_cmd('nope')",
  "redis.REDIS_VERSION_NUM",
  "error('a')",
  "error({err = 'MY own'})",
  "error(true)",
  "missing"
)

const called = texts(
  "",
  "'nope'",
  "'multi'",
  "'eval', 'return 1', 0",
  "'get'",
  "'get', {}",
  "'get', KEYS[1]",
  "'set', KEYS[1], ARGV[1]",
  "'set', KEYS[1], 0.1",
  "'set', KEYS[1], 1e17, 'get'",
  "'incrby', KEYS[1], 1e15",
  "'del', KEYS[1]",
  "'mget', 'a', 'absent'",
  "'hset', KEYS[1], 'f', ARGV[1]",
  "'hmget', KEYS[1], 'f', 'absent'",
  "'hgetall', 'never'",
  "'object', 'refcount', 'never'",
  "'type', KEYS[1]"
)

const call = fc.tuple(texts("redis.call(", "redis.pcall(", "pcall(redis.pcall, "), called)
  .filter(([start, words]) => words !== "" || start.endsWith("("))
  .map(([start, words]) => `${start}${words})`)

const firstLine = fc.oneof(
  { arbitrary: texts("", "redis.setresp(3) "), weight: 6 },
  texts("", " flags=", " flags=no-writes", " flags=allow-oom,no-cluster", " flags=x", " a=b", "x")
    .map((options) => `#!lua${options}\n`)
)

const script = fc.oneof(
  { arbitrary: texts(...FREQUENT, "#!lua", "return +", ""), weight: 2 },
  texts(...coroutineExamples.map(([program]) => PRELUDE + program)),
  {
    arbitrary: fc.tuple(firstLine, fc.oneof(returned, call))
      .map(([first, value]) => `${first}local value = ${value}\nreturn value`),
    weight: 8
  }
)

const flags = texts(
  ..."{} {'no-writes'} {'Allow-OOM','no-cluster','no-writes'} {'allow-stale'} {'x'} {{}} 1".split(
    " "
  )
)

const callback = fc.oneof(returned, call, texts("{KEYS, ARGV}", "redis.debug", "_G.KEYS"))
  .filter((value) => !value.includes("replicate_commands"))
  .map((value) => `function(KEYS, ARGV) local value = ${value}\nreturn value end`)

/**
 * No two names differ only in case: Redis 7.0 crashes on a library that has both. And libraries
 * share only one name (`libraryOf`), because Redis reports any of several collisions.
 */
const registration = fc.tuple(texts("f", "OWN"), callback, fc.option(flags, { freq: 2 }))
  .map(([name, body, given]) =>
    given === null
      ? `redis.register_function('${name}', ${body})`
      : `redis.register_function{function_name = '${name}', callback = ${body}, ` +
        `flags = ${given}, description = 'of ${name}'}`
  )

const mistake = texts(
  ..."( a=1 redis.a=1 redis.call() redis.log() type(1) _G.a() ('a'):rep()".split(" "),
  ...[
    "()",
    "(1)",
    "({}, 1)",
    "('a', 1)",
    "('-', redis.log)",
    "('a', 1, 2)",
    "{}",
    "{1}",
    "{[{}] = 1}",
    "{function_name = {}}",
    "{description = {}}",
    "{callback = 1}",
    "{FUNCTION_NAME = 'a'}"
  ].map((rest) => `redis.register_function${rest}`)
)

const libraryOf = (first: fc.Arbitrary<string>, statement: fc.Arbitrary<string>) =>
  fc.tuple(first, fc.array(statement, { minLength: 1, maxLength: 2 }))
    .map(([line, statements]) =>
      `${line}\n${statements.join(";\n").replaceAll("OWN", line.includes("B") ? "G" : "h")}`
    )

const library = libraryOf(texts("#!lua name=a", "#!LUA  Name='B'"), registration)

const anyLibrary = fc.oneof(
  { arbitrary: library, weight: 4 },
  libraryOf(texts("#!lua name=a"), fc.oneof(registration, mistake)),
  libraryOf(
    texts(
      ...["", "js name=a", "lua", "lua name=", "lua name=a name=a", "lua a", "lua name='a"]
        .map((rest) => `#!${rest}`),
      ""
    ),
    registration
  ),
  texts("#!lua name=a", "#!lua name=a\n", "")
)

const texted = (text: string) => ({ name: "", sha: "", text, functions: [] })

const payload = fc.array(anyLibrary, { maxLength: 1 })
  .map((some) => finish(LibraryPayload.write(some.map(texted))))
  .map((bytes) => Latin1.decode(bytes, 0, bytes.length))

const digests = FREQUENT.map(sha1)

export const vocabulary: Vocabulary = {
  group: "scripting",
  weight: 2,
  key: anyKey,
  words: {
    script,
    sha1: texts(...digests, digests[0]!.toUpperCase(), "0".repeat(40), "x", ""),
    arg: shortValue,
    function: texts("f", "f", "F", "g", "h", ""),
    "serialized-value": fc.oneof({ arbitrary: payload, weight: 6 }, texts("", "x".repeat(12))),
    "function-code": anyLibrary,
    "library-name": texts("a", "B", "b", ""),
    "library-name-pattern": texts("*", "A", "b*", "[ab]", "")
  },
  openings: {
    "script|load": phrase("SCRIPT", "LOAD", texts(...FREQUENT)),
    "function|load": phrase("FUNCTION", "LOAD", "REPLACE", library)
  }
}
