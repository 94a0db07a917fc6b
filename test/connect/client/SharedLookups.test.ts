import { describe, expect, it } from "vitest"
import type { Fetch, Freshness } from "../../../src/access/Access.ts"
import * as Protocol from "../../../src/connect/Protocol.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Key from "../../../src/contract/Key.ts"
import { keyOf } from "../../live/RawLink.ts"
import type { Script } from "./Stage.ts"
import { Stage, TIMEOUT_MILLIS } from "./Stage.ts"

const connected = (script?: Script) => {
  const stage = new Stage()
  stage.script = script ?? stage.script
  stage.apply(Command.encodeCall(Command.words("MSET", "a", "A", "b", "B")))
  stage.increment().run()
  const { length } = stage.visit.asked
  const answers: Array<string> = []
  const get = (name: string, query?: Partial<Fetch>, freshness?: Partial<Freshness>) =>
    stage.session.read(
      { _tag: "Fetch", keys: [keyOf(name)], purpose: "Lookup", ...query },
      { mode: "linearizable", ...freshness },
      (outcome) => {
        const found = outcome._tag === "Answered" ? outcome.result.found?.[0] : undefined
        answers.push(`${name} ${found ? Buffer.from(found.value) : outcome._tag}`)
      }
    )
  /** Each message since the first write: the number of its lookups, or else its tag. */
  const sent = () =>
    stage.run().visit.asked.slice(length).map(({ asked }) =>
      asked._tag === "Lookups" ? asked.lookups.length : asked._tag
    )
  return { answers, get, sent, stage }
}

describe("the lookups of one turn", () => {
  it("share a message, and each gets its own result", () => {
    const { answers, get, sent } = connected()
    for (const name of ["b", "c", "a"]) get(name)
    expect([sent(), answers]).toEqual([[3], ["b B", "c Answered", "a A"]])
  })

  it("leave before a later write, which does not wait for their reply", () => {
    const { get, sent, stage } = connected((asked, usual) =>
      asked._tag === "Lookups" ? undefined : usual()
    )
    get("a")
    get("b")
    stage.increment()
    get("a")
    expect([sent(), stage.outcomes]).toEqual([[2, "Submit", 1], ["1", "2"]])
  })

  it("share it only if they have the same mode and purpose", () => {
    const { get, sent } = connected()
    get("a")
    get("a", {}, { mode: "stale" })
    get("b", {}, { mode: "stale" })
    get("a", { purpose: "Peek" }, { mode: "stale" })
    expect(sent()).toEqual([1, 2, 1])
  })

  it("go alone if they need more than values, have many keys, or are local", () => {
    const { get, sent } = connected()
    get("a", { withTags: true })
    get("a", { lease: { name: "lock", token: 1 } })
    get("a", {}, { isCurrent: true })
    get("a", { keys: Array.from({ length: Protocol.LOOKUP_KEYS + 1 }, () => keyOf("a")) })
    get("a", {}, { mode: "local" })
    expect(sent()).toEqual(["Read", "Read", "Read", "Read", "Read"])
  })

  it("take several messages if they are many, or their keys are long", () => {
    const { get, sent } = connected()
    for (let count = 0; count < Protocol.SHARED_LOOKUPS; count++) get("a")
    for (let count = 0; count < 3; count++) get("k".repeat(Key.LIMIT_BYTES / 2))
    expect(sent()).toEqual([Protocol.SHARED_LOOKUPS, 2, 1])
  })

  it("go singly to a node of 0.12.0", () => {
    const { get, sent } = connected((asked, usual) =>
      asked._tag === "Probe" ? Protocol.rejected("ERR the request is malformed") : usual()
    )
    get("a")
    get("b")
    expect(sent()).toEqual(["Read", "Read"])
  })

  it("are made again at the next node, also those that have not left yet", () => {
    const { answers, get, stage } = connected()
    stage.visit.cut()
    get("a")
    get("b")
    stage.run()
    expect([answers, stage.visits.length]).toEqual([["a A", "b B"], 2])
  })

  it("each have their own reply and deadline", () => {
    const { answers, get, stage } = connected((asked, usual) =>
      asked._tag === "Lookups" ? undefined : usual()
    )
    for (const name of ["secret", "a"]) get(name)
    stage.run().visit.tell(stage.visit.asked.at(-1)!.id, Protocol.rejected("NOPERM"))
    stage.run(TIMEOUT_MILLIS / 2)
    get("b")
    stage.run(TIMEOUT_MILLIS / 2)
    expect(answers).toEqual(["secret Rejected", "a Refused"])
  })
})
