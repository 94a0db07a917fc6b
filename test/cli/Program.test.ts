/**
 * Invalid command lines. `test/process` tests the program as a process.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import * as Program from "../../src/cli/Program.ts"

const alone = ["--id", "n1", "--peers", "n1=127.0.0.1:0"]

describe("the command line", () => {
  it.effect.each<readonly [string, ReadonlyArray<string>, RegExp]>([
    ["no flags at all", [], /--id is missing/],
    ["no peers", ["--id", "n1"], /--peers is missing/],
    ["a command that there is not", ["serve"], /there is no command "serve"/],
    ["a flag that there is not", [...alone, "--ports", "1"], /--ports/],
    ["a word too many", [...alone, "now"], /now/],
    [
      "peers without it",
      ["--id", "n9", "--peers", "n1=a:1"],
      /does not contain this node, n9: it lists n1/
    ],
    ["peers that are none", ["--id", "n1", "--peers", "n1"], /"n1" is not id=host:port/],
    ["a peer twice", ["--id", "n1", "--peers", "n1=a:1,n1=b:1"], /n1 is listed twice/],
    ["an address that is none", [...alone, "--redis", "6379"], /--redis: "6379" is not host:port/],
    [
      "a place to listen that is none",
      [...alone, "--bind", "7101"],
      /--bind: "7101" is not host:p/
    ],
    ["a time that is none", [...alone, "--heartbeat", "soon"], /--heartbeat: /],
    ["times that do not fit", [...alone, "--heartbeat", "200"], /at least three heartbeats/],
    ["a level that is none", [...alone, "--log-level", "loud"], /--log-level: /],
    ["a format that is none", [...alone, "--log-format", "xml"], /--log-format: .*logfmt, json/],
    ["letters of no event", [...alone, "--notify-keyspace-events", "KEq"], /Expected letters of/],
    [
      "two addresses of its own",
      [...alone, "--join", "a:1", "--listen", "a:2"],
      /--listen is a:2, but/
    ],
    ["a cluster to join, but not where", ["--id", "n1", "--join", "a:1"], /--listen is missing/],
    ["one to replace, but no cluster", [...alone, "--replaces", "n2"], /--replaces are for --join/],
    ["neither peers nor a cluster", ["--id", "n1"], /--peers is missing: .* or --join/],
    ["no member to add", ["members", "add"], /add needs the new member, as ID=HOST:PEER-PORT/],
    ["no member to remove", ["members", "remove"], /remove needs the ID of a member/],
    ["half of a replacement", ["members", "replace", "n1"], /replace needs two arguments/],
    ["an unknown request", ["members", "join", "n1"], /has no action "join"\. Use list, add/],
    [
      "two addresses",
      ["import", "--from", "redis://a:1,redis://:p@b:1", "--at", ""],
      /several addresses/
    ],
    ["a list for one node", ["snapshot", "--at", "a:1,b:1"], /acts on one particular node/],
    ["a command behind its options", ["--at", "a:1", "status"], /come first: raftcache status/],
    ["a command behind a toggle", ["--json", "members", "list"], /come first: raftcache members/],
    ["an id that is also a command", ["--id", "status"], /--peers is missing/],
    ["no command", ["--at", "status"], /come first: raftcache COMMAND.*\nsee raftcache --help/],
    ["a late command of Redis", ["--at", "a:1", "monitor"], /redis-cli -p 6379 monitor/],
    ["a command of Redis", ["get", "key"], /redis-cli -p 6379 get/],
    ["a value that is missing", ["status", "--at"], /--at needs a value.*variable is set/],
    ["a flag in place of a value", ["--peers", "--id", "n1"], /--peers needs a value.*is set/],
    ["an empty value", ["--id", "n1", "--peers", ""], /--peers: .*variable is set/],
    ["an empty number", ["dev", "--nodes", ""], /--nodes: .*variable is set/],
    ["a flag of Redis", ["--maxmemory", "1gb"], /Did you mean --max-memory\?/],
    ["a flag of etcd", ["--data-dir=x"], /'--data-dir'. Did you mean --data\?/],
    ["a flag of etcdctl", ["status", "--endpoints", "a:1"], /Did you mean --at\?/],
    ["a command of etcdctl", ["member", "list"], /Did you mean "raftcache members"\?/],
    ["a flag as a command", ["version"], /Did you mean "raftcache --version"\?/],
    ["a password in a flag", ["--requirepass s3"], /^(?!.*s3).*Use --requirepass-file/s],
    ["a password for redis-cli", ["status", "-as3"], /^(?!.*s3).*Use --password-file/s],
    ["a password with a comma", ["members", "--at", "a:s3,x@b:1"], /^(?!.*s3).*is not like/s],
    ["a backup as with etcdctl", ["snapshot", "save", "x.db"], /use backup/],
    ["too many nodes", ["dev", "--nodes", "10"], /--nodes: Expected a number from 1 to 9/]
  ])("refuses %s with exit code 2 and a reason", ([, words, why]) =>
    Effect.gen(function*() {
      const exit = yield* Effect.exit(Program.command(words))
      assert.strictEqual(Program.exitCode(exit), 2)
      assert(Exit.isFailure(exit))
      const output = Program.describe(words, exit.cause)
      assert.match(output, /^raftcache: .*\nsee raftcache (--help|help node|[a-z]+ --help)\n$/)
      assert.match(output, why)
    }))
})
