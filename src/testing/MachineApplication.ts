/**
 * Runs an application's own state machine on a simulated cluster. The simulator checks the
 * application's invariants, that `apply` is a pure function, and that a snapshot restores the
 * state.
 */
import { Inspectable, Result } from "effect"
import type { Rules } from "../machine/Definition.ts"
import * as LogCommand from "../machine/LogCommand.ts"
import type { Outcome } from "../machine/Replica.ts"
import { Replica } from "../machine/Replica.ts"
import { StorageError } from "../service/Storage.ts"
import type { Application, Draw, Invariant, Machine } from "../sim/Application.ts"
import { nodeId } from "../sim/faults/Scenario.ts"
import * as PurityCheck from "./PurityCheck.ts"

export interface Options<State, Command> {
  readonly invariants: { readonly [name: string]: (state: State) => boolean }
  /** Generates a random command. Only simulated clients need it. */
  readonly command?: ((draw: Draw) => Command) | undefined
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** Share of requests that read the state instead of sending a command. */
const READS_PERCENT = 20

/**
 * Share of requests in which a member announces the version of the state machine that it knows.
 * There are none if the state machine has only one version.
 */
const ANNOUNCEMENTS_PERCENT = 5

/** Number of members that announce which version of the state machine they know. */
const ANNOUNCING = 3

const textOf = (outcome: Outcome<unknown> | undefined): string => {
  switch (outcome?._tag) {
    case undefined:
      return ""
    case "Answered":
      return Inspectable.toStringUnknown(outcome.answer, 0)
    case "Threw":
      return `throws ${String(outcome.defect)}`
  }
}

/**
 * A replica that checks the rules for state machines: `apply` is a pure function, and `restore`
 * returns the state of the snapshot.
 */
interface CheckedMachine<State, Command, Answer> extends Machine {
  readonly replica: Replica<State, Command, Answer>
  /** Says which rule was broken first; undefined if none was. */
  readonly problem: () => string | undefined
}

const copyOf = <State, Command, Answer>(
  replica: Replica<State, Command, Answer>,
  definition: Rules<State, Command, Answer>
): Replica<State, Command, Answer> => {
  const copy = new Replica(definition)
  const restoring = copy.restore()
  for (const part of replica.snapshot()) restoring.add(part)
  restoring.done()
  return copy
}

export const makeChecked = <State, Command, Answer>(
  definition: Rules<State, Command, Answer>
): CheckedMachine<State, Command, Answer> => {
  const replica = new Replica(definition)
  // A part that the schema refuses is reported by the check of the snapshot.
  const encodePart = (part: unknown): string =>
    JSON.stringify(Result.merge(definition.part.encode(part)))
  const textOfState = (state: State): string =>
    Array.from(definition.snapshot(state), (part) => encodePart(part)).join("\n")
  /**
   * A second replica, which applies the same commands to compare the results. After each snapshot,
   * it is rebuilt from that snapshot.
   */
  let copy = new Replica(definition)
  let text = textOfState(replica.state)
  let problem: string | undefined
  return {
    replica,
    problem: () => problem,
    apply: (command, index) => {
      const { state: before } = replica
      const applied = PurityCheck.run(() => textOf(replica.apply(command, index)))
      const again = PurityCheck.run(() => textOf(copy.apply(command, index)))
      problem ??= applied.problem
      if (textOfState(before) !== text) problem ??= "apply changes the state that it is given"
      text = textOfState(replica.state)
      if (applied.result !== again.result || textOfState(copy.state) !== text) {
        problem ??= "apply gives different results for the same state and command"
      }
      return encoder.encode(applied.result)
    },
    read: () => encoder.encode(text),
    digest: () => text,
    snapshot: () => {
      try {
        copy = copyOf(replica, definition)
      } catch (error) {
        if (!(error instanceof StorageError)) throw error
        problem ??= error.message
      }
      if (textOfState(copy.state) !== text) {
        problem ??= "restore does not return the state of the snapshot"
      }
      return replica.snapshot()
    },
    restore: () => {
      const restoring = replica.restore()
      return {
        ...restoring,
        done: () => {
          restoring.done()
          copy = copyOf(replica, definition)
          text = textOfState(replica.state)
        }
      }
    },
    chores: replica.chores
  }
}

/** Checks the state of each replica after it has changed. */
const invariantOf = <State>(name: string, holds: (state: State) => boolean): Invariant => {
  const checked = new WeakMap<Machine, { readonly state: State }>()
  return {
    name,
    check: (machines) => {
      for (const [node, machine] of machines) {
        const state = (machine as CheckedMachine<State, unknown, unknown>).replica.state
        const last = checked.get(machine)
        if (last !== undefined && last.state === state) continue
        if (!holds(state)) return `on ${node} the state is ${Inspectable.toStringUnknown(state, 0)}`
        checked.set(machine, { state })
      }
      return undefined
    }
  }
}

const rules: Invariant = {
  name: "pure",
  check: (machines) => {
    for (const machine of machines.values()) {
      const problem = (machine as CheckedMachine<unknown, unknown, unknown>).problem()
      if (problem !== undefined) return problem
    }
    return undefined
  }
}

export const make = <State, Command, Answer>(
  definition: Rules<State, Command, Answer>,
  options: Options<State, Command>
): Application => {
  const { name, version = 1 } = definition
  const codec = new Replica(definition)
  const members = Array.from({ length: ANNOUNCING }, (_, node) => nodeId(node))
  const announcement = (draw: Draw): Uint8Array =>
    LogCommand.encode({
      _tag: "Announcement",
      machine: name,
      member: members[draw(ANNOUNCING)]!,
      version,
      members
    })
  return {
    name,
    machine: () => makeChecked(definition),
    model: () => makeChecked(definition),
    request: (id, draw) => {
      const kind = draw(100)
      if (kind < READS_PERCENT) return { kind: "read", bytes: new Uint8Array(0) }
      if (version > 1 && kind < READS_PERCENT + ANNOUNCEMENTS_PERCENT) {
        return { kind: "write", bytes: announcement(draw) }
      }
      return { kind: "write", bytes: Result.getOrThrow(codec.encode(options.command!(draw), id)) }
    },
    describe: ({ bytes, kind }) => kind === "read" ? "read the state" : describe(bytes),
    describeAnswer: (bytes) => decoder.decode(bytes),
    isOwn: (bytes) => LogCommand.decode(bytes)?._tag === "Time",
    invariants: [
      rules,
      ...Object.entries(options.invariants).map(([name, holds]) => invariantOf(name, holds))
    ]
  }
}

const describe = (bytes: Uint8Array): string => {
  const command = LogCommand.decode(bytes)
  switch (command?._tag) {
    case undefined:
      return "an unknown command"
    case "Command":
      return command.json
    case "Time":
      return `time ${command.millis} ms`
    case "Announcement":
      return `${command.member} knows version ${command.version}`
  }
}
