/**
 * A script turns replies into data, so no reply may depend on anything but the log. Two stores
 * apply the same random commands and scripts. One has a tiny layout, pauses, and is often replaced
 * by its own snapshot; the other does none of this. Equal digests are not enough: they show neither
 * an order nor what a snapshot has forgotten.
 */
import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import type { Machine, Request } from "../../../src/sim/Application.ts"
import { modelled } from "../../../src/sim/cache/DescribedRequests.ts"
import { EPOCH_MILLIS } from "../../../src/sim/engine/SimClock.ts"
import { application } from "../../../src/sim/types/TypesApplication.ts"
import { runs } from "../../Long.ts"

const REQUESTS = 1_500
const SEEDS = Array.from({ length: runs(3) }, (_, at) => at + 1)

/** Requests of clients, and now and then the time. */
function* requests(seed: number, count: number): Generator<readonly [Request, index: number]> {
  const draw = PseudoRandom.from(PseudoRandom.mix(seed))
  for (let index = 1; index <= count; index++) {
    const time = Command.encode({ _tag: "Time", millis: EPOCH_MILLIS + 10 * index })
    yield [
      index % 16 === 1 ? { kind: "write", bytes: time } : application.request(index, draw),
      index
    ]
  }
}

const answer = (machine: Machine, { bytes, kind }: Request, index: number): Uint8Array => {
  if (kind === "read") return machine.read(bytes)
  let paused: Uint8Array | undefined
  const atOnce = machine.apply(bytes, index, NEWEST, (steps) => {
    let step = steps.next()
    for (; step.done !== true; step = steps.next()) {
      const trial = machine.trials!.current()
      if (trial?.isWaiting === true) trial.decide(trial.propose()!, index + 1)
    }
    paused = step.value
  })
  return paused ?? atOnce
}

const load = (parts: Iterable<Uint8Array>, index: number): Machine => {
  const machine = application.machine()
  const restoring = machine.restore(index)
  for (const part of parts) restoring.add(part.slice())
  restoring.done()
  return machine
}

describe("a store that is often loaded from its snapshot", () => {
  it.each(SEEDS)("has the replies and events of one that never is: seed %i", (seed) => {
    const model = application.model()
    let machine = application.machine()
    /** A snapshot that is read only after later writes, and the digest that it must have. */
    let open: { parts: Iterable<Uint8Array>; digest: string; index: number } | undefined
    for (const [request, index] of requests(seed, REQUESTS)) {
      const { bytes, kind } = request
      const expected = kind === "read" ? model.read(bytes) : model.apply(bytes, index, NEWEST)
      const actual = answer(machine, request, index)
      const what = () => `request ${index}, ${application.describe(request)}`
      if (Buffer.compare(actual, expected) !== 0) {
        assert.fail(
          `${what()}: ${[actual, expected].map(application.describeAnswer).join(", not ")}`
        )
      }
      if (kind === "write" && machine.events!() !== model.events!()) {
        assert.fail(`${what()}: ${machine.events!()}, not ${model.events!()}`)
      }
      if (index % 20 === 10) {
        open = { parts: machine.snapshot(index, NEWEST), digest: model.digest(), index }
      } else if (index % 20 === 0) {
        assert.strictEqual(load(open!.parts, open!.index).digest(), open!.digest, what())
        machine = load(machine.snapshot(index, NEWEST), index)
      }
    }
    assert.strictEqual(machine.digest(), model.digest())
  })
})

describe("the requests of the application types", () => {
  it("let each command that the application cache lacks succeed", () => {
    const machine = application.machine()
    const waiting = new Set(CommandTable.all.filter((command) => !modelled.includes(command)))
    for (const [request, index] of requests(1, 20 * REQUESTS)) {
      const { _tag } = EncodedReply.read(answer(machine, request, index))
      const call = Command.decode(request.bytes)!
      if (call._tag === "Call" && _tag !== "Error") waiting.delete(CommandTable.find(call.words)!)
      if (waiting.size === 0) break
    }
    assert.deepStrictEqual([...waiting].map(({ name }) => name), [])
  })
})
