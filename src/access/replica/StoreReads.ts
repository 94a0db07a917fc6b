/**
 * Looks at a node's store when the node allows it, and never at what is overdue. This is the one
 * place for the rule of kv/store/Overdue.ts: a stale read hides what is overdue, and any other read
 * that meets it is repeated when the log has the current time.
 */
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import type { KeyPositions } from "../../contract/KeyPositions.ts"
import * as OverdueKeys from "../../kv/commands/OverdueKeys.ts"
import type { Database } from "../../kv/store/Database.ts"
import type { Overdue } from "../../kv/store/Overdue.ts"
import type { Node, ReadMode, ReadOutcome } from "../../node/Node.ts"
import type { Answer, Freshness } from "../Access.ts"

/** The result of a read that must be repeated as a timed read. */
export const NEEDS_TIME = Symbol("the read has met an overdue key")

/** Runs a read that the node has granted at `nowMillis`. */
export const attempt = <A>(
  overdue: Overdue,
  mode: ReadMode,
  nowMillis: number | undefined,
  look: () => A
): A | typeof NEEDS_TIME => {
  const result = overdue.hide(nowMillis, look)
  return overdue.wasMet && mode !== "stale" ? NEEDS_TIME : result
}

/**
 * Whether a command would need the time. It cannot be tried, because it writes its reply at once.
 */
export const needsTime = (
  store: Database,
  mode: ReadMode,
  nowMillis: number | undefined,
  positions: KeyPositions,
  words: Words
): boolean =>
  OverdueKeys.exist(store, nowMillis) &&
  attempt(
    store.shared.overdue,
    mode,
    nowMillis,
    () => OverdueKeys.meet(store, positions, words)
  ) ===
    NEEDS_TIME

/** Calls `look` whenever the node grants the read, until it needs no time. */
const until = <A>(
  node: Pick<Node["Service"], "read">,
  { isCurrent, mode }: Freshness,
  keys: ReadonlyArray<Key> | undefined,
  look: (nowMillis: number | undefined) => A | typeof NEEDS_TIME,
  answer: Answer<A>
): void => {
  const granted = (outcome: ReadOutcome): void => {
    if (outcome._tag === "Refused") return answer(outcome)
    const result = look(outcome.nowMillis)
    if (result === NEEDS_TIME) node.read(granted, "timed")
    else answer({ _tag: "Answered", result })
  }
  node.read(granted, isCurrent === true ? "stale" : mode, keys)
}

/**
 * Runs `look` in the node's turn, as soon as the store is current enough, and perhaps again. `keys`
 * are those that it looks at; without them, it may look at any.
 */
export const read = <A>(
  node: Pick<Node["Service"], "read">,
  overdue: Overdue,
  look: () => A,
  freshness: Freshness,
  keys: ReadonlyArray<Key> | undefined,
  answer: Answer<A>
): void =>
  until(node, freshness, keys, (now) => attempt(overdue, freshness.mode, now, look), answer)

export interface Command<A> {
  readonly positions: KeyPositions
  readonly words: Words
  readonly mode: ReadMode
  /** As for `read`. */
  readonly keys?: ReadonlyArray<Key> | undefined
  readonly run: () => A
}

/** Like `read`, for a command that may run only once. */
export const command = <A>(
  node: Pick<Node["Service"], "read">,
  store: Database,
  { keys, mode, positions, run, words }: Command<A>,
  answer: Answer<A>
): void =>
  until(
    node,
    { mode },
    keys,
    (now) =>
      needsTime(store, mode, now, positions, words)
        ? NEEDS_TIME
        : store.shared.overdue.hide(now, run),
    answer
  )
