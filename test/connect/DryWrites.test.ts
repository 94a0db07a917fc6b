/** A write of `connect` that changes nothing: a real client, and a node's real end of the link. */
import { describe, expect, it } from "vitest"
import type { WriteOutcome } from "../../src/access/Access.ts"
import * as Protocol from "../../src/connect/Protocol.ts"
import { ClientConnection } from "../../src/connect/server/ClientConnection.ts"
import * as ClientCommand from "../../src/contract/ClientCommand.ts"
import * as Command from "../../src/contract/Command.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import * as Permissions from "../../src/kv/acl/Permissions.ts"
import * as Machine from "../../src/kv/Machine.ts"
import type { Node } from "../../src/node/Node.ts"
import type { Hold } from "../../src/node/requests/Holds.ts"
import type { Dependencies } from "../../src/node/requests/Writes.ts"
import { Writes } from "../../src/node/requests/Writes.ts"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import { call, keyOf } from "../live/RawLink.ts"
import { fakeNode } from "../node/Fakes.ts"
import { FakeNode } from "../redis/FakeNode.ts"
import type { Visit } from "./client/Stage.ts"
import { Stage } from "./client/Stage.ts"

const TAKE = call("SET lock mine NX")

const TIMEOUT_TICKS = 500

const script = (body: string): Command.Call => ({
  _tag: "Call",
  words: Command.words("EVAL", body, "0")
})

const ifRevision = (revision: number): Command.Transaction => ({
  _tag: "Transaction",
  watched: [{ key: keyOf("lock"), revision }],
  calls: [Command.words("SET", "lock", "mine")]
})

/** The client has a row, and somebody else holds the key `lock`. Writes are applied at once. */
class Linked extends Stage {
  /** The admission of a real node. It gets every hold, and the writes while `isStalled`. */
  readonly queue: Writes
  isStalled = false
  isConfirming = true
  clockMillis = 0
  rights: Permissions.Rights = Permissions.ALL
  settings: Command.ScriptSettings | undefined
  readonly answers: Array<WriteOutcome> = []
  /** The commands that operators see, and the replies of the node to writes. */
  readonly accounted: Array<string> = []
  readonly told: Array<string> = []
  readonly links = new Map<Visit, ClientConnection>()
  #ticks = 0
  readonly #due: Array<() => void> = []
  readonly #node: Node["Service"]

  constructor(deps?: Dependencies) {
    super()
    const queue = this.queue = new Writes({ client: "00112233445566aa", epoch: 3 }, deps)
    const deadline = () => this.#ticks + TIMEOUT_TICKS
    const { features, status } = new FakeNode()
    this.#node = fakeNode({
      features,
      status,
      hold: (hold, answer) =>
        queue.hold(hold, (outcome) => this.#due.push(() => answer(outcome)), deadline()),
      endHold: (hold) => queue.holds.end(hold),
      write: (command, answer, _, sender, hold?: Hold) => {
        if (!this.isStalled) {
          if (hold !== undefined) queue.holds.end(hold)
          this.#due.push(() =>
            answer({ _tag: "Done", answer: this.apply(command), index: this.index })
          )
        } else if (hold === undefined) queue.add(command, answer, deadline(), undefined, sender)
        else queue.release(hold, answer, deadline())
      }
    })
    this.script = (asked, usual, visit) =>
      asked._tag === "Submit" || asked._tag === "Recall"
        ? this.#link(visit).received(Protocol.encodeRequest(visit.asked.at(-1)!))
        : usual()
    this.elsewhere("SET lock theirs")
    this.ask(call("SET a 1"))
    this.answers.length = this.accounted.length = this.told.length = 0
  }

  override apply(command: Uint8Array): Uint8Array {
    return Machine.apply(this.store, command, ++this.index, NEWEST)
  }

  elsewhere(line: string): void {
    this.apply(Command.encode(call(line)))
  }

  /** The requests reach the node, which does nothing more yet. */
  send(...commands: ReadonlyArray<Command.Command>): this {
    for (const command of commands) {
      this.session.write(Command.encode(command), (outcome) => this.answers.push(outcome))
    }
    return this.run()
  }

  /** The node does its work. Its replies are on their way until the next `run`. */
  turn(): this {
    if (this.isConfirming) {
      this.queue.holds.takeUnasked()?.({ _tag: "Readable", nowMillis: this.clockMillis })
    }
    while (this.#due.length > 0) this.#due.shift()!()
    for (const [visit, link] of this.links) {
      for (const { id, told } of link.take().map((reply) => Protocol.decodeReply(reply)!)) {
        this.told.push(told._tag === "Refused" ? told.reason : told._tag)
        visit.tell(id, told)
      }
    }
    return this
  }

  settle(): this {
    for (let turns = 0; turns < 6; turns++) this.turn().run()
    return this
  }

  /** Returns the number of entries that the commands have cost. */
  ask(...commands: ReadonlyArray<Command.Command>): number {
    const { index } = this
    return this.send(...commands).settle().index - index
  }

  at(ticks: number): this {
    this.queue.expire(this.#ticks = ticks, true)
    return this.turn().turn()
  }

  get replies(): ReadonlyArray<unknown> {
    return this.answers.map((outcome) => {
      if (outcome._tag !== "Done") return outcome._tag
      const reply = EncodedReply.read(outcome.answer)
      return reply._tag === "Integer" ? reply.value : reply._tag
    })
  }

  #link(visit: Visit): ClientConnection {
    const link = this.links.get(visit) ?? new ClientConnection(this.#node, this.store, {
      onReply: () => {},
      addresses: () => [],
      rights: () => this.rights,
      settings: () => this.settings,
      account: ([words]) => (_, error = "") =>
        void this.accounted.push(`${Buffer.from(words![0]!)} ${error.split(" ")[0]}`.trim())
    })
    this.links.set(visit, link)
    return link
  }
}

describe("a write of connect that changes nothing", () => {
  it("needs no entry, and leaves its number to the next write", () => {
    const stage = new Linked()
    expect([stage.ask(TAKE), stage.ask(call("LPOP jobs")), stage.ask(call("INCR n"))])
      .toEqual([0, 0, 1])
    expect([stage.replies, stage.queue.holds.size]).toEqual([["Nil", "Nil", 1], 0])
  })

  it("tells the revision for which its condition has failed, and the last index", () => {
    const stage = new Linked()
    expect(stage.ask(ifRevision(0))).toBe(0)
    expect(stage.answers).toMatchObject([{ revision: 1, index: stage.index }])
    expect([stage.ask(ifRevision(1)), stage.replies[1]]).toEqual([1, "List"])
  })

  it("enters the log if it does change the confirmed state", () => {
    const stage = new Linked().send(TAKE)
    stage.elsewhere("DEL lock")
    expect(stage.settle().replies).toEqual(["Ok"])
  })

  it.each([TAKE, ifRevision(0)])("enters the log if it meets an overdue key (%#)", (command) => {
    const stage = new Linked()
    stage.elsewhere("PEXPIRE lock 10")
    stage.clockMillis = 20
    expect(stage.ask(command)).toBe(1)
  })

  it("enters the log behind an unsettled write", () => {
    const stage = new Linked()
    expect([stage.ask(call("DEL lock"), TAKE), stage.replies]).toEqual([2, [1, "Ok"]])
  })

  it("enters the log if it is guarded by a lease", () => {
    const command = Command.encode(TAKE)
    expect(new Linked().ask({ _tag: "Guarded", name: "Ljob", token: 1, command })).toBe(1)
  })

  it("enters the log when its link closes", () => {
    const stage = new Linked().send(TAKE)
    const { index } = stage
    stage.links.get(stage.visit)!.close()
    expect([stage.turn().index - index, stage.queue.holds.size]).toEqual([1, 0])
  })

  it("needs the rights of the write, and a script runs with its settings", () => {
    const stage = new Linked()
    const loop = script("for i = 1, 100 do redis.call('get', 'a') end return 1")
    expect([stage.ask(loop), stage.ask(loop)]).toEqual([1, 0])
    stage.settings = { workBytes: 100, rights: new Uint8Array() }
    stage.ask(loop)
    stage.rights = Permissions.NONE
    stage.ask(TAKE)
    expect(stage.replies).toEqual([1, 1, "Error", "Rejected"])
  })

  it("is one command for operators, with its error", () => {
    const stage = new Linked()
    expect(stage.ask(TAKE) + stage.ask(call("LPOP lock"))).toBe(0)
    expect(stage.accounted).toEqual(["SET", "LPOP WRONGTYPE"])
  })

  it("does not count as a renewal of the row, so that a lost reply leaves no doubt", () => {
    const stage = new Linked()
    stage.run(20_000).ask(TAKE)
    const idle = Array.from(stage.store.clients.rows, (row) => ({ ...row, client: row.id }))
    stage.run(50_000).apply(ClientCommand.encode({ _tag: "EndClients", idle }))
    stage.send(call("INCR n")).visit.cut()
    expect(stage.turn().run(1_000).settle().replies).toEqual(["Nil", 1])
  })

  it("is logged now and then, so that a client which only polls keeps its row", () => {
    const stage = new Linked()
    const entries = Array.from({ length: 6 }, () => stage.run(10_000).ask(TAKE))
    expect(entries).toEqual([0, 0, 1, 0, 0, 1])
  })

  it("opens a new row once after the idle time, and not each time", () => {
    const stage = new Linked().run(60_000)
    expect([stage.ask(TAKE), stage.ask(TAKE)]).toEqual([1, 0])
  })
})

describe("a later write of the client", () => {
  it("takes a held write into the log with it, before any confirmation is asked for", () => {
    const stage = new Linked().send(TAKE, call("DEL lock"))
    expect(stage.queue.holds.takeUnasked()).toBeUndefined()
    expect(stage.settle().replies).toEqual(["Nil", 1])
  })

  it("that crosses a dry answer is sent once, and the earlier write is logged and answered first", () => {
    const stage = new Linked().send(TAKE).turn()
    stage.elsewhere("DEL lock")
    expect(stage.ask(call("INCR n"))).toBe(2)
    expect([stage.told, stage.replies]).toEqual([
      ["Dry", "Applied", "Applied"],
      ["Ok", 1]
    ])
    expect([stage.ask(call("INCR n")), stage.replies[2]]).toEqual([1, 2])
  })

  it("that crosses a dry answer does not run it again if its caller has stopped waiting", () => {
    const stage = new Linked()
    const pop = Command.encode(call("LPOP jobs"))
    const withdraw = stage.session.write(pop, (outcome) => stage.answers.push(outcome))
    stage.run().turn().elsewhere("RPUSH jobs a")
    expect(withdraw?.()).toBeUndefined()
    stage.ask(call("RPUSH jobs b"))
    expect(stage.replies).toEqual(["Nil", 2])
  })

  it("that crosses a dry answer takes it to a new row if the old one has ended", () => {
    const stage = new Linked().send(TAKE).turn()
    const idle = Array.from(stage.store.clients.rows, (row) => ({ ...row, client: row.id }))
    stage.apply(ClientCommand.encode({ _tag: "EndClients", idle }))
    stage.ask(call("INCR n"))
    expect(stage.replies).toEqual(["Nil", 1])
  })

  it("recalls no write but the last one", () => {
    const stage = new Linked()
    stage.ask(TAKE)
    expect([stage.ask(call("INCR n"), call("INCR n")), stage.replies]).toEqual([2, ["Nil", 1, 2]])
  })
})

describe("after a lost reply", () => {
  it("a write is not tried again, because its first copy may have changed the key", () => {
    const stage = new Linked().send(call("SET own mine NX"))
    stage.visit.cut()
    expect(stage.turn().run(1_000).settle().replies).toEqual(["Ok"])
  })

  it("a write that had a dry answer is applied once", () => {
    const stage = new Linked().send(call("LPOP jobs"))
    stage.visit.cut()
    stage.turn().elsewhere("RPUSH jobs a b")
    stage.run(1_000).settle().ask(call("RPUSH jobs c"))
    expect(stage.replies).toEqual(["Bulk", 2])
  })
})

describe("chance", () => {
  const shareOfOnes = (body: string): number => {
    const stage = new Linked()
    for (let calls = 0; calls < 400; calls++) stage.ask(script(body))
    return stage.replies.filter((reply) => reply === 1).length / 400
  }

  it.each([
    ["that writes by chance", "", "redis.call('incr', 'n')"],
    ["that needs the log by chance", "#!lua flags=no-writes\n", "redis.call('time')"],
    ["that only draws", "#!lua flags=no-writes\n", ""]
  ])("is not skewed for a script %s", (_, head, effect) => {
    const share = shareOfOnes(`${head}if math.random() < 0.5 then ${effect} return 1 end return 0`)
    expect(Math.abs(share - 0.5)).toBeLessThan(0.08)
  })
})

describe("a held write of connect", () => {
  const stalled = (deps?: Dependencies): Linked =>
    Object.assign(new Linked(deps), { isStalled: true, isConfirming: false })

  it("is refused at its deadline, and then never enters the log", () => {
    const stage = stalled().send(TAKE)
    expect(stage.at(TIMEOUT_TICKS - 1).told).toEqual([])
    expect([stage.at(TIMEOUT_TICKS).told, stage.queue.pending]).toEqual([["Behind"], 0])
  })

  it("keeps its deadline while it waits for the log", () => {
    const stage = stalled().send(TAKE).at(400).send(call("INCR n"))
    expect([stage.at(TIMEOUT_TICKS).told.length, stage.queue.pending]).toEqual([1, 1])
  })

  it("takes room in the node's queue, and is refused if there is none", () => {
    expect(stalled().send(TAKE).queue.holds.bytes).toBeGreaterThan(Command.encode(TAKE).length)
    expect(stalled({ queueBytes: 8 }).send(TAKE).turn().told).toEqual(["Overloaded"])
  })

  it("is the only one of its link, however many writes the client sends", () => {
    const stage = stalled().send(...Array.from({ length: 100 }, () => TAKE))
    expect([stage.queue.holds.size, stage.queue.pending]).toEqual([0, 100])
  })

  it("is rare if a later write always follows it", () => {
    const stage = new Linked()
    let held = 0
    for (let bursts = 0; bursts < 300; bursts++) {
      held += stage.send(TAKE).queue.holds.size
      stage.ask(call("INCR n"))
    }
    expect(held).toBeLessThan(20)
  })
})
