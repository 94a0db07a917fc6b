import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import { CHECKPOINT_EVENTS, Recorder } from "../../../src/sim/engine/Recorder.ts"

const word = fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 })

const hashOf = (words: ReadonlyArray<number>): string => {
  const recorder = new Recorder(undefined)
  for (const each of words) recorder.mix(each)
  return recorder.hash
}

const hashOfBytes = (...all: ReadonlyArray<ReadonlyArray<number>>): string => {
  const recorder = new Recorder(undefined)
  for (const bytes of all) recorder.mixBytes(Uint8Array.from(bytes))
  return recorder.hash
}

const addEvents = (recorder: Recorder, count: number): void => {
  for (let i = 0; i < count; i++) {
    recorder.begin(1_000 * i, 0)
    recorder.add(1_000 * i, { _tag: "Phase", text: `${i}` })
    recorder.end()
  }
}

const textsOf = (recorder: Recorder): ReadonlyArray<string> =>
  recorder.trace.map((event) => event._tag === "Phase" ? event.text : event._tag)

describe("the trace hash", () => {
  it("has 16 hexadecimal digits, even without events", async () => {
    assert.match(new Recorder(undefined).hash, /^[0-9a-f]{16}$/)
    await fc.assert(fc.property(fc.array(word), (words) => /^[0-9a-f]{16}$/.test(hashOf(words))))
  })

  it("changes if one word changes", async () => {
    await fc.assert(
      fc.property(fc.array(word, { minLength: 1 }), fc.nat(), word, (words, at, other) => {
        const position = at % words.length
        fc.pre(words[position] !== other)
        assert.notStrictEqual(hashOf(words), hashOf(words.with(position, other)))
      })
    )
  })

  it("depends on the order of events", async () => {
    await fc.assert(fc.property(word, word, (one, other) => {
      fc.pre(one !== other)
      assert.notStrictEqual(hashOf([one, other]), hashOf([other, one]))
    }))
  })

  it("depends on every byte, and on the boundaries of payloads", async () => {
    const some = fc.array(fc.nat(255), { minLength: 1, maxLength: 20 })
    await fc.assert(fc.property(some, fc.nat(), (bytes, at) => {
      const position = at % bytes.length
      const altered = bytes.with(position, bytes[position]! ^ 1)
      assert.notStrictEqual(hashOfBytes(bytes), hashOfBytes(altered))
      assert.notStrictEqual(hashOfBytes(bytes), hashOfBytes([...bytes, 0]))
    }))
    assert.notStrictEqual(hashOfBytes([1, 2], [3]), hashOfBytes([1], [2, 3]))
  })

  it("depends on each field of an outcome, but not on the order of the fields", () => {
    const hashOfValue = (value: unknown): string => {
      const recorder = new Recorder(undefined)
      recorder.mixValue(value)
      return recorder.hash
    }
    const all = [
      { _tag: "Refused", reason: "NoLeader" },
      { _tag: "Refused", reason: "Stopping" },
      { _tag: "Refused", busy: "Stopping" },
      { _tag: "Done", index: 1, answer: Uint8Array.of(1) },
      { _tag: "Done", index: 2, answer: Uint8Array.of(1) },
      { _tag: "Done", index: 2, answer: Uint8Array.of(2) }
    ].map(hashOfValue)
    assert.strictEqual(new Set(all).size, all.length)
    assert.strictEqual(
      hashOfValue({ reason: "NoLeader", busy: undefined, _tag: "Refused" }),
      all[0]
    )
  })

  it("depends on the node and the time of an event, even after more than an hour", () => {
    const begun = (atMicros: number, owner: number): string => {
      const recorder = new Recorder(undefined)
      recorder.begin(atMicros, owner)
      return recorder.hash
    }
    const all = [begun(5, 0), begun(6, 0), begun(5, 1), begun(5 + 0x1_0000_0000, 0)]
    assert.strictEqual(new Set(all).size, all.length)
  })
})

describe("checkpoints", () => {
  it("are recorded at regular numbers of events, with the current hash", () => {
    const [short, long] = [new Recorder(undefined), new Recorder(undefined)]
    addEvents(short, CHECKPOINT_EVENTS)
    addEvents(long, 2 * CHECKPOINT_EVENTS + 1)
    assert.deepStrictEqual(short.checkpoints, [{ event: CHECKPOINT_EVENTS, hash: short.hash }])
    assert.deepStrictEqual(long.checkpoints[0], short.checkpoints[0])
    assert.deepStrictEqual(
      long.checkpoints.map(({ event }) => event),
      [CHECKPOINT_EVENTS, 2 * CHECKPOINT_EVENTS]
    )
    assert.notStrictEqual(long.checkpoints[1]!.hash, long.checkpoints[0]!.hash)
  })
})

describe("the trace", () => {
  it("is empty by default", () => {
    const recorder = new Recorder(undefined)
    assert.isFalse(recorder.isRecording)
    addEvents(recorder, 3)
    assert.deepStrictEqual(recorder.trace, [])
  })

  it("contains the requested range of events, excluding its end", () => {
    const recorder = new Recorder({ from: 2, to: 4 })
    addEvents(recorder, 6)
    assert.deepStrictEqual(textsOf(recorder), ["2", "3"])
  })

  it("numbers its events from 1, and contains their times", () => {
    const recorder = new Recorder({ from: 1, to: 3 })
    addEvents(recorder, 6)
    assert.deepStrictEqual(
      recorder.trace.map(({ atMicros, number }) => [number, atMicros]),
      [[1, 1_000], [2, 2_000]]
    )
  })

  it("does not change the hash", () => {
    const [one, other] = [new Recorder(undefined), new Recorder({ from: 0, to: Infinity })]
    addEvents(one, 3)
    addEvents(other, 3)
    assert.strictEqual(one.hash, other.hash)
  })
})
