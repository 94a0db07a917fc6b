/** A leader whose evictions do not keep up logs the fills that need memory without their values. */
import { expect, it } from "vitest"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import type { Batched, Fill } from "../../../src/contract/LeaseCommand.ts"
import { claimOf } from "../../../src/contract/LeaseNames.ts"
import { LEASE_LOST, OUT_OF_MEMORY } from "../../../src/contract/replies/ErrorTexts.ts"
import { PREFIX } from "../../../src/contract/TagKeys.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import * as Eviction from "../../../src/kv/store/Eviction.ts"
import { Shedding } from "../../../src/kv/store/Shedding.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const LIMIT_BYTES = 100_000

const LINE = `[1,"json",0,null,"p:",7]\n`

class Leader extends ScriptReplica {
  readonly shedding = new Shedding(this.store)
  #claims = 0

  /** `value` is stored under `key` before the limit is in the log. */
  constructor(key: string, value: string) {
    super()
    this.store.memory = { ...this.store.memory, limitBytes: LIMIT_BYTES }
    this.send("SET", key, value, "PX", "1000")
    const { limitBytes } = Command.decode(Eviction.propose(this.store)!) as Command.Memory
    this.apply({ _tag: "Memory", limitBytes, evicted: [] })
  }

  take(key: string): Batched & { _tag: "TakeLease" } {
    const wanted = { process: 1, node: "n1", number: ++this.#claims, ttlMillis: 1, permits: 1 }
    return { _tag: "TakeLease", mode: "IfFree", ...wanted, name: claimOf(key as Key) }
  }

  fill(key: string, bytes = 1_000, tags: ReadonlyArray<string> = []): Fill {
    const token = this.apply(this.take(key)) as number
    const value = Buffer.from(LINE.padEnd(bytes))
    return { _tag: "Fill", key, token, ttlMillis: 1_000, tags, value } as unknown as Fill
  }

  /** What the leader logs in place of the command, `distance` entries from now. */
  logged(command: Command.Command, distance = 1): Command.Command {
    if (!this.shedding.isNeeded()) return command
    const index = this.store.index + distance
    return Command.decode(this.shedding.shed(Command.encode(command), index))!
  }
}

/** The limit in the log is that of a store full of values, and the eviction is still to come. */
const overfull = (): Leader => {
  const leader = new Leader("p:old", LINE.padEnd(0.99 * LIMIT_BYTES))
  leader.send("APPEND", "p:old", " ".repeat(0.2 * LIMIT_BYTES))
  return leader
}

it("a new value is refused like one that was invalidated, and the rest of its batch is done", () => {
  const leader = overfull()
  const [fresh, old, shared] = ["p:new", "p:old", "p:shared"].map((key) => leader.fill(key))
  const commands: Array<Batched> = [
    fresh!,
    { _tag: "ShareClaim", key: shared!.key, token: shared!.token },
    leader.take("p:next"),
    old!
  ]
  const logged = leader.logged({ _tag: "Batch", commands })
  expect(Command.encode(logged).length).toBeLessThan(1_200)
  expect(leader.apply(logged)).toEqual([LEASE_LOST, "OK", 0, "OK", leader.featureLevel])
  expect([leader.send("KEYS", "*"), leader.store.shedValues]).toEqual([["p:old"], 1])
})

it("the write of a client keeps its sequence number", () => {
  const leader = overfull()
  const write = { _tag: "Once", client: 1, secret: "s", sequence: 5, answered: 2 } as const
  const logged = leader.logged({ ...write, command: Command.encode(leader.fill("p:new")) })
  expect(logged).toMatchObject(write)
  expect(leader.apply(Command.decode((logged as { command: Uint8Array }).command)!))
    .toBe(LEASE_LOST)
})

it.each<Command.Command>([
  { _tag: "Call", words: Command.words("DEL", "p:old", `${PREFIX}a`) },
  { _tag: "Call", words: Command.words("SET", "next:clock", "1") },
  { _tag: "RenewLeases", process: 1, released: [1] },
  { _tag: "EndClaims", prefix: "p:" }
])("other commands are logged as they are: $_tag", (command) => {
  const leader = overfull()
  leader.fill("p:new")
  expect(Command.encode(leader.logged(command))).toEqual(Command.encode(command))
})

it.each([
  ["in a store full of values", "p:old", LINE.padEnd(0.99 * LIMIT_BYTES), []],
  ["with many tags", "p:old", LINE.padEnd(0.99 * LIMIT_BYTES), [..."abcdefghij"]],
  ["that are the first of a store", "session", "x".repeat(LIMIT_BYTES / 2), []]
])("fills in flight %s leave room for other writes", (_, key, value, tags) => {
  const leader = new Leader(key, value)
  const fills = Array.from(
    { length: 200 },
    (_, at) => leader.fill(`p:${at}`, 1_000, tags.map((tag) => PREFIX + tag + at))
  )
  const replies = fills.map((each, at) => leader.logged(each, 1 + at)).map((each) =>
    leader.apply(each)
  )
  expect(new Set(replies)).toEqual(new Set(["OK", LEASE_LOST]))
  expect(leader.store.usedBytes).toBeLessThan(1.15 * LIMIT_BYTES)
  expect([leader.send("SET", "a", "x".repeat(1_000)), leader.store.isFull]).toEqual(["OK", false])
})

it("a value that would make the store refuse all writes is shed", () => {
  const leader = new Leader("session", "x".repeat(LIMIT_BYTES / 2))
  expect(leader.apply(leader.logged(leader.fill("p:1", 0.6 * LIMIT_BYTES)))).toBe(LEASE_LOST)
  expect(leader.apply(leader.logged(leader.fill("p:2", 0.4 * LIMIT_BYTES)))).toBe("OK")
})

it("a value that replaces a smaller one is shed like a new one", () => {
  const leader = overfull()
  leader.send("SET", "p:small", LINE, "PX", "1000")
  expect(leader.apply(leader.logged(leader.fill("p:small")))).toBe(LEASE_LOST)
})

it("a value that cannot stay beside the other keys is shed, and so evicts no other value", () => {
  const leader = new Leader("p:old", LINE.padEnd(0.5 * LIMIT_BYTES))
  leader.send("SET", "session", "x".repeat(0.4 * LIMIT_BYTES))
  expect(leader.apply(leader.logged(leader.fill("p:1", 0.62 * LIMIT_BYTES)))).toBe(LEASE_LOST)
})

it("fills in flight leave room for other writes if an eviction lowers the limit before them", () => {
  const leader = new Leader("p:old", LINE.padEnd(0.5 * LIMIT_BYTES))
  leader.send("SET", "session", "x".repeat(0.97 * LIMIT_BYTES))
  leader.send("DEL", "p:old")
  const fills = Array.from({ length: 200 }, (_, at) => leader.fill(`p:${at}`))
  const lowering = Command.decode(Eviction.propose(leader.store)!)!
  const logged = fills.map((each, at) => leader.logged(each, 2 + at))
  for (const each of [lowering, ...logged]) leader.apply(each)
  expect(leader.send("SET", "a", "1")).toBe("OK")
})

it("fills that were applied count only as long as their values stay", () => {
  const leader = new Leader("session", "")
  for (let at = 0; at < 300; at++) {
    expect(leader.apply(leader.logged(leader.fill("p:1")))).toBe("OK")
    leader.send("DEL", "p:1")
  }
})

it("a fill gets -OOM if other keys fill the store, so that the application is told", () => {
  const leader = new Leader("session", "x".repeat(LIMIT_BYTES))
  expect(leader.apply(leader.logged(leader.fill("p:1")))).toBe(OUT_OF_MEMORY)
})

it("other policies shed nothing", () => {
  const leader = overfull()
  leader.store.memory = { ...leader.store.memory, policy: "allkeys-lru" }
  expect(leader.apply(leader.logged(leader.fill("p:1")))).toBe("OK")
})

it("the fills of a batch that is half applied still count", () => {
  const leader = new Leader("session", "x")
  const commands = Array.from({ length: 800 }, (_, at) => leader.fill(`p:${at}`, 40))
  const late = leader.fill("p:late", LIMIT_BYTES / 2)
  const { store } = leader
  const batch = Command.encode(leader.logged({ _tag: "Batch", commands }))
  Machine.begin(store, batch, store.index + 1, store.featureLevel)
  expect([store.isChanging, store.usedBytes < LIMIT_BYTES / 2]).toEqual([true, true])
  expect(leader.logged(late)).toMatchObject({ token: 0 })
})
