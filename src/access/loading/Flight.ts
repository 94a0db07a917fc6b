/**
 * The life of a key that a process wants to load, as a pure state machine:
 * `step(state, event)` returns the next state and the actions that Flights.ts carries out.
 *
 * ```text
 *                 the key has changed, or its claim has ended
 *           +--------------------+--------------+
 *           v                    |              |
 *        Looking --missing--> Claiming --busy--> Waiting
 *           |                    |              |
 *           |                    +---granted----+
 *         found                  v
 *           |                 Loading --has a claim--> Storing
 *           v                    |                        |
 *         Ended <----------------+------------------------+
 * ```
 *
 * A flight begins with the result of its caller's lookup, as if it had looked itself. If the
 * cluster fails it at any step, it loads without a claim, and stores nothing.
 */
import type { Mishap, Trouble } from "./Ports.js"

/**
 * A `Miss` has no value. A `Revalidation` replaces a stale one in the background. A `Refresh`
 * replaces any.
 */
export type Purpose = "Miss" | "Revalidation" | "Refresh"

export type Phase = "Looking" | "Claiming" | "Waiting" | "Loading" | "Storing" | "Ended"

/**
 * A flight waits for so many loads of other processes, and then loads beside them. With one, each
 * invalidation during a load would send all who wait to the source.
 */
export const WAITS = 2

export interface State {
  readonly phase: Phase
  readonly purpose: Purpose
  /** The revision of the key at the last look; 0 if it did not exist. */
  readonly revision: number
  /** The token of the claim, once it is granted. */
  readonly claim: "None" | "Asked" | number
  /** How the last claim was asked for. */
  readonly mode: "Wait" | "Beside"
  readonly waitsLeft: number
  /** Whether the claim was lost by the time, and not by a write of the key. */
  readonly isLate: boolean
}

export type Event =
  /** A look has its answer. A value that was invalidated or cannot be decoded is `Missing`. */
  | {
    readonly _tag: "Looked"
    readonly value: "Fresh" | "Stale" | "Missing"
    readonly revision: number
  }
  /** The cluster has the request for the claim. Older nodes do not tell the key's revision. */
  | { readonly _tag: "Claimed"; readonly revision: number | undefined }
  | { readonly _tag: "Granted"; readonly token: number }
  /** The claim has ended, or the wait for it. */
  | { readonly _tag: "Lost"; readonly isLate: boolean }
  /** `maxWait` has passed since the flight began to wait. */
  | { readonly _tag: "WaitedOut" }
  /** A request has failed. `isFatal`: the application would rather fail than do without it. */
  | { readonly _tag: "Failed"; readonly trouble: Trouble; readonly isFatal: boolean }
  /** The flight is to leave the cluster alone. The reason has been reported. */
  | { readonly _tag: "Bypassed" }
  | { readonly _tag: "Loaded"; readonly isStorable: boolean }
  | { readonly _tag: "LoadFailed" }
  | { readonly _tag: "Written"; readonly isStored: boolean }
  /** Nobody has a use for the result any more. */
  | { readonly _tag: "Abandoned" }

export type Action =
  | { readonly _tag: "Look" }
  | { readonly _tag: "Claim"; readonly mode: State["mode"] }
  | { readonly _tag: "Wait" }
  | { readonly _tag: "Load" }
  /** `Remove` deletes the old value, because the new one is not to be stored. */
  | { readonly _tag: "Store" | "Remove"; readonly token: number }
  /** Both end the claim. `Release` passes it to one process that waits, `Share` to all. */
  | { readonly _tag: "Release" | "Share" }
  /** The result will not be stored, so later callers are not to wait for it. */
  | { readonly _tag: "Lapse" }
  /** Gives callers the value that was found, or was stored, or was only loaded. */
  | { readonly _tag: "Serve"; readonly value: "Found" | "Stored" | "Loaded" }
  /** Fails the callers: without `trouble`, as the load has failed. */
  | { readonly _tag: "Fail"; readonly trouble?: Trouble }
  | { readonly _tag: "Report"; readonly mishap: Mishap; readonly error: unknown }
  /** The key is not to be revalidated for a while. */
  | { readonly _tag: "Pause" }

export type Step = readonly [State, ReadonlyArray<Action>]

const LATE = "this process did not reach the cluster for seconds during the load. Check whether " +
  "its event loop was blocked"

const [RELEASE, SHARE, PAUSE] = [{ _tag: "Release" }, { _tag: "Share" }, { _tag: "Pause" }] as const

export const initial = (purpose: Purpose, mayWait: boolean): State => ({
  phase: "Looking",
  purpose,
  revision: 0,
  claim: "None",
  mode: "Wait",
  waitsLeft: mayWait ? WAITS : 0,
  isLate: false
})

const stay = (state: State): Step => [state, []]

const end = (state: State, ...actions: ReadonlyArray<Action>): Step => [
  { ...state, phase: "Ended" },
  actions
]

const look = (state: State): Step => [{ ...state, phase: "Looking" }, [{ _tag: "Look" }]]

const paused = ({ purpose }: State): ReadonlyArray<Action> =>
  purpose === "Revalidation" ? [PAUSE] : []

/** A revalidation that cannot be stored would serve nobody. */
const bypass = (state: State, ...actions: ReadonlyArray<Action>): Step =>
  state.purpose === "Revalidation"
    ? end(state, RELEASE, ...actions, PAUSE)
    : [{ ...state, phase: "Loading", claim: "None" }, [RELEASE, ...actions, { _tag: "Load" }]]

/** The key needs a load, and has not been written since the claim was asked for, if it was. */
const proceed = (state: State): Step => {
  const { claim, waitsLeft } = state
  if (typeof claim === "number") return [{ ...state, phase: "Loading" }, [{ _tag: "Load" }]]
  if (claim === "Asked" && (waitsLeft > 0 || state.mode === "Beside")) {
    return [{ ...state, phase: "Waiting" }, [{ _tag: "Wait" }]]
  }
  if (state.mode === "Beside") return bypass(state)
  const mode = waitsLeft > 0 ? "Wait" : "Beside"
  return [{ ...state, phase: "Claiming", claim: "Asked", mode }, [RELEASE, { _tag: "Claim", mode }]]
}

const suffices = ({ purpose }: State, value: "Fresh" | "Stale" | "Missing"): boolean =>
  purpose === "Miss" ? value !== "Missing" : purpose === "Revalidation" && value === "Fresh"

const isFatal = ({ purpose }: State, event: Event & { _tag: "Failed" }): boolean =>
  event.isFatal && purpose !== "Revalidation"

const beforeLoad = (state: State, event: Event): Step => {
  const { phase } = state
  switch (event._tag) {
    case "Looked":
      if (phase !== "Looking") return stay(state)
      return suffices(state, event.value)
        ? end(state, RELEASE, { _tag: "Serve", value: "Found" })
        : proceed({ ...state, revision: event.revision })
    case "Claimed":
      return event.revision === state.revision ? proceed(state) : look(state)
    case "Granted":
      return (phase === "Waiting" ? proceed : stay)({ ...state, claim: event.token })
    case "Lost": {
      const next: State = { ...state, claim: "None", waitsLeft: state.waitsLeft - 1 }
      return phase === "Looking" ? stay(next) : look(next)
    }
    case "WaitedOut":
      return (phase === "Waiting" ? proceed : stay)({ ...state, waitsLeft: 0 })
    case "Failed": {
      const { trouble } = event
      if (isFatal(state, event)) return end(state, RELEASE, { _tag: "Fail", trouble })
      const mishap = trouble._tag === "Unavailable" ? "Unavailable" : "NotStored"
      return bypass(state, { _tag: "Report", mishap, error: trouble })
    }
    case "Bypassed":
      return bypass(state)
    case "Abandoned":
      return end(state, RELEASE)
    default:
      return stay(state)
  }
}

const notStored = (state: State, ...actions: ReadonlyArray<Action>): Step => {
  const late: ReadonlyArray<Action> = state.isLate
    ? [{ _tag: "Report", mishap: "NotStored", error: new Error(LATE) }]
    : []
  return end(state, SHARE, ...actions, ...late, { _tag: "Serve", value: "Loaded" })
}

const loading = (state: State, event: Event): Step => {
  const { claim: token, purpose } = state
  switch (event._tag) {
    case "Lost":
      return [{ ...state, claim: "None", isLate: event.isLate }, [{ _tag: "Lapse" }]]
    case "Loaded":
      return typeof token === "number" && (event.isStorable || purpose !== "Miss")
        ? [{ ...state, phase: "Storing" }, [{ _tag: event.isStorable ? "Store" : "Remove", token }]]
        : notStored(state)
    case "LoadFailed":
      return end(state, SHARE, ...paused(state), { _tag: "Fail" })
    case "Abandoned":
      return end(state, RELEASE)
    default:
      return stay(state)
  }
}

/** The write itself ends the claim. */
const storing = (state: State, event: Event): Step => {
  switch (event._tag) {
    case "Lost":
      return stay({ ...state, isLate: event.isLate })
    case "Written":
      return event.isStored
        ? end(state, RELEASE, { _tag: "Serve", value: "Stored" })
        : notStored(state)
    case "Failed": {
      const { trouble } = event
      return isFatal(state, event)
        ? end(state, SHARE, { _tag: "Fail", trouble })
        : notStored(state, ...paused(state), {
          _tag: "Report",
          mishap: "NotStored",
          error: trouble
        })
    }
    default:
      return stay(state)
  }
}

export const step = (state: State, event: Event): Step => {
  switch (state.phase) {
    case "Loading":
      return loading(state, event)
    case "Storing":
      return storing(state, event)
    case "Ended":
      return stay(state)
    default:
      return beforeLoad(state, event)
  }
}
