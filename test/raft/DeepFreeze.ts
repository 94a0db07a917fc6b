/**
 * Runs a step of the core twice with deeply frozen input. This detects a step that modifies its
 * input, and one whose result depends on anything else.
 */
import { assert } from "@effect/vitest"
import type { Action } from "../../src/raft/Action.ts"
import type { Event } from "../../src/raft/Event.ts"
import { Log } from "../../src/raft/Log.ts"
import * as Raft from "../../src/raft/Raft.ts"
import type { State } from "../../src/raft/State.ts"

/** A frozen value has only frozen parts, because no other code freezes values. */
export const deepFreeze = <A>(value: A): A => {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return value
  if (ArrayBuffer.isView(value)) return value // typed arrays cannot be frozen
  for (const key in value) deepFreeze(value[key])
  return Object.freeze(value)
}

const isSameLog = (self: Log, that: Log): boolean => {
  if (self.last !== that.last) return false
  for (let index = self.last; index >= 1; index--) {
    if (!isSame(self.at(index), that.at(index))) return false
  }
  return true
}

/** Structural equality, including the entries of logs. Shared parts are not compared. */
export const isSame = (self: unknown, that: unknown): boolean => {
  if (Object.is(self, that)) return true
  if (typeof self !== "object" || typeof that !== "object") return false
  if (self === null || that === null) return false
  if (self instanceof Log) return that instanceof Log && isSameLog(self, that)
  const keys = Object.keys(self)
  return keys.length === Object.keys(that).length && keys.every((key) =>
    Object.hasOwn(that, key) &&
    isSame((self as Record<string, unknown>)[key], (that as Record<string, unknown>)[key])
  )
}

/** Makes a value readable: replaces a log by the list of its entries. */
export const readable = (state: State): unknown => ({
  ...state,
  log: Array.from({ length: state.log.last }, (_, i) => state.log.at(i + 1))
})

export const step = (
  state: State,
  event: Event,
  core = Raft.step
): readonly [State, ReadonlyArray<Action>] => {
  deepFreeze(state)
  deepFreeze(event)
  const first = core(state, event)
  const second = core(state, event)
  if (!isSame(first, second)) {
    assert.deepStrictEqual(second[1], first[1])
    assert.deepStrictEqual(readable(second[0]), readable(first[0]))
    assert.fail("the same state and event gave two different states")
  }
  return first
}
