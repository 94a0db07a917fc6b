import { describe, expect, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as ClientCommand from "../../../src/contract/ClientCommand.ts"
import * as Command from "../../../src/contract/Command.ts"
import { ARGUMENTS_LIMIT } from "../../../src/contract/Command.ts"
import * as Key from "../../../src/contract/Key.ts"
import { MALFORMED } from "../../../src/contract/replies/ErrorTexts.ts"
import * as Submission from "../../../src/kv/clients/Submission.ts"
import * as arbitraries from "../arbitraries.ts"
import { call, once, Replica, SECRET, take, words } from "./Clients.ts"

const CLIENT = { client: 1, secret: SECRET }
const SETTINGS = { workBytes: 2 ** 30, rights: new Uint8Array() }
const SCRIPT = call("eval return(1) 0")
const LONG_KEY = "k".repeat(Key.LIMIT_BYTES + 1) as Key.Key

const decode = (command: Command.Command) => Submission.decode(Command.encode(command))
const write = (command?: Command.Command) => once(CLIENT, 1, command)
const open = (idleMillis: number, secret = SECRET): Command.Command => ({
  _tag: "OpenClient",
  secret,
  idleMillis
})
const guarded = (command: Command.Command): Command.Command => ({
  _tag: "Guarded",
  name: "la",
  token: 1,
  command: Command.encode(command)
})
const transaction = (
  calls: Command.Calls,
  ...keys: ReadonlyArray<string>
): Command.Transaction => ({
  _tag: "Transaction",
  watched: keys.map((key) => ({ key: key as Key.Key, revision: 1 })),
  calls
})

const OF_THE_LEADER: ReadonlyArray<Command.Command> = [
  { _tag: "Time", millis: 5 },
  { _tag: "Memory", limitBytes: 1, evicted: [] },
  { _tag: "EndLeases", overdue: [{ process: 7, renewal: 2, ttlMillis: 5_000 }] },
  { _tag: "EndClients", idle: [{ client: 3, lastIndex: 3 }] }
]

describe("a submission", () => {
  it("may not leave database 0, nor fill a key with a value that its tags make too long", () => {
    expect(decode(write({ _tag: "Call", words: words("set a 1"), database: 1 }))).toBe(MALFORMED)
    const [key, value] = ["a" as Key.Key, new Uint8Array(Command.VALUE_LIMIT_BYTES)]
    const fill = decode(write({ _tag: "Fill", key, token: 1, ttlMillis: 1, tags: [key], value }))
    expect(typeof fill).toBe("string")
  })

  it("may register, give up a number, and close", () => {
    const { LEAST_IDLE_MILLIS, MOST_IDLE_MILLIS } = ClientCommand
    const close = { _tag: "CloseClient", ...CLIENT } as const
    for (const command of [open(LEAST_IDLE_MILLIS), open(MOST_IDLE_MILLIS), write(), close]) {
      expect(decode(command)).toEqual({ command, calls: [], watched: [], scripts: [] })
    }
  })

  it("shows its requests, watched keys and leases to the check of permissions", () => {
    const calls = [words("exists a"), words("set b 1")]
    expect(decode(write(guarded(transaction(calls, "c")))))
      .toMatchObject({ calls, watched: [{ key: "c" }], guard: "la", scripts: [] })
    expect(decode(write(take("la")))).toMatchObject({ calls: [], leases: [take("la")] })
  })

  it("runs its scripts under the settings that the node adds", () => {
    const { command, scripts } = decode(write(SCRIPT)) as Submission.Submission
    const replica = new Replica()
    replica.open()
    const logged = Submission.withSettings(command as ClientCommand.Once, {
      ...SETTINGS,
      workBytes: 1
    })
    expect(scripts).toHaveLength(1)
    expect(Buffer.from(replica.apply(Command.decode(logged as Uint8Array)!)).toString())
      .toContain("the script was stopped at the limit of 1 bytes")
  })

  it("is never one of the leader's commands, however it is wrapped", () => {
    for (const own of OF_THE_LEADER) {
      for (const command of [own, write(own), write(guarded(own)), write(write(own))]) {
        expect(decode(command)).toBe(MALFORMED)
      }
    }
  })

  const empty = Array.from({ length: ARGUMENTS_LIMIT }, () => new Uint8Array())
  const half = [...words("del"), ...empty.slice(ARGUMENTS_LIMIT / 2)]
  const set = (bytes: number) => [...words("set a"), new Uint8Array(bytes)]

  it.each<[string, Command.Command, RegExp]>([
    ["a write outside of a row", call("set a 1"), /malformed/],
    ["a lease outside of a row", take("la"), /malformed/],
    ["settings", write({ ...SCRIPT, settings: SETTINGS }), /malformed/],
    ["settings of a transaction", write({ ...transaction([]), settings: SETTINGS }), /malformed/],
    ["a guarded script", write(guarded(SCRIPT)), /script cannot be guarded/],
    ["a read alone", write(call("keys *")), /malformed/],
    ["a short secret", open(5_000, "abc"), /malformed/],
    ["too short an idle time", open(ClientCommand.LEAST_IDLE_MILLIS - 1), /idle time/],
    ["too long an idle time", open(ClientCommand.MOST_IDLE_MILLIS + 1), /idle time/],
    ["an answer to itself", once(CLIENT, 1, call("del a"), 1), /malformed/],
    ["an unknown command", write(call("shutdown\r\n")), /unknown command 'shutdown {2}'/],
    ["a command that Redis clients lack", write(call("cas a 0 1")), /unknown command/],
    ["too few arguments", write(transaction([words("set a")])), /wrong number/],
    ["a long key", write(call(`set ${LONG_KEY} 1`)), /key is longer/],
    ["a long watched key", write(transaction([], LONG_KEY)), /key is longer/],
    ["a long name of a lease", write(take(`l${LONG_KEY}`)), /malformed/],
    ["a long name of a holder", write({ ...take("la"), node: "n".repeat(257) }), /malformed/],
    ["a long value", write(transaction([set(Command.VALUE_LIMIT_BYTES + 1)])), /argument is/],
    ["too many bytes", write(transaction([set(5e6), set(5e6)])), /command is longer/],
    ["too many arguments", write({ _tag: "Call", words: [...half, ...half] }), /more than/],
    ["too many in all requests", write(guarded(transaction([half, half]))), /more than/],
    [
      "too many released leases",
      write({ _tag: "RenewLeases", process: 1, released: empty.map(() => 1) }),
      /more than/
    ]
  ])("is refused for %s", (_, command, error) => {
    expect(decode(command)).toMatch(error)
  })

  it("is refused, or changes nothing that is the leader's or another's, whatever its bytes", async () => {
    const valid = fc.oneof(arbitraries.command(), fc.constantFrom(...OF_THE_LEADER, SCRIPT))
      .chain((inner) => fc.constantFrom(write(inner), write(inner), write(guarded(inner)), inner))
    const edit = fc.tuple(
      fc.nat(),
      fc.nat(1),
      fc.array(fc.oneof(fc.nat(21), fc.nat(255)), {
        maxLength: 1
      })
    )
    let accepted = 0
    await fc.assert(
      fc.property(valid, fc.array(edit, { maxLength: 2 }), (command, edits) => {
        const edited = [...Command.encode(command)]
        for (const [at, removed, added] of edits) {
          edited.splice(at % edited.length, removed, ...added)
        }
        const bytes = Uint8Array.from(edited)
        const submission = Submission.decode(bytes)
        if (typeof submission === "string") return /^ERR [^\r\n]+$/.test(submission)
        accepted++
        const replica = new Replica()
        replica.open()
        replica.run(take("lother", 7))
        replica.run(open(5_000, SECRET.toUpperCase()))
        replica.apply(submission.command)
        const { clients, leases, limitBytes, timeMillis } = replica.store
        const others = [clients.get(3)?.lastIndex, leases.find(7, 1)?.process.renewal]
        expect([timeMillis, limitBytes, ...others]).toEqual([0, 0, 3, 2])
        return Buffer.from(Command.encode(submission.command)).equals(bytes)
      }),
      { numRuns: 1_000 }
    )
    expect(accepted).toBeGreaterThan(100)
  })
})
