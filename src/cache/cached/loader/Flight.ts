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
 *           v                    |                        |  ^
 *         Ended <----------------+------------------------+  | to remove
 *           ^                    | a refresh is not stored   | an older value
 *           |                    v                           |
 *           +---------------- Checking ----------------------+
 * ```
 *
 * A flight begins with the result of its caller's lookup, as if it had looked itself. If the
 * cluster fails it at any step, it loads without a claim, and stores nothing. A refresh that stores
 * nothing removes the older value, and outdates the values that have read it.
 */
import type { BackgroundError } from "./BackgroundError.ts"
import type { RequestError } from "./Ports.ts"

/**
 * A `Miss` has no value. A `Revalidation` replaces a stale one in the background. A `Refresh`
 * replaces any.
 */
export type Purpose = "Miss" | "Revalidation" | "Refresh"

export type Phase =
  | "Looking"
  | "Claiming"
  | "Waiting"
  | "Loading"
  | "Storing"
  | "Checking"
  | "Ended"

/**
 * Maximum number of loads of other processes that a flight waits for, before it loads beside them.
 * With a limit of 1, each invalidation during a load would send all waiting flights to the source.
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
  /** Whether its claim took so long that a second such write could exceed a deadline. */
  readonly hadSlowClaim: boolean
  /** Whether later callers should not wait for its load: it is slow, or will not be stored. */
  readonly hasLapsed: boolean
  /** Whether it goes on without callers, only to store the value. */
  readonly isBackground: boolean
  /**
   * A refresh leaves no value behind whose claim had a lower token than this, because its load may
   * have begun before the refresh. It is 0 for other flights, and if the cluster has failed.
   */
  readonly leastToken: number
  /**
   * What a refresh does about the older value if it stores nothing. `Due`: it deletes that value.
   * `Deferred`: it leaves the deletion to Unsent.ts, unless its own has succeeded.
   */
  readonly removal: "None" | "Due" | "Deferred"
  /** Whether the key holds no older value, so that the removal concerns only its implicit tag. */
  readonly sparesKey: boolean
}

export type Event =
  /** A look has its answer. A value that was invalidated or cannot be decoded is `Missing`. */
  | {
    readonly _tag: "Looked"
    readonly value: "Fresh" | "Stale" | "Missing"
    readonly revision: number
  }
  /** The cluster has the request for the claim. Only a batch tells the key's revision. */
  | { readonly _tag: "Claimed"; readonly revision: number | undefined; readonly wasSlow: boolean }
  | { readonly _tag: "Granted"; readonly token: number }
  /** The claim has ended, or the wait for it. */
  | { readonly _tag: "Lost"; readonly isLate: boolean }
  /** `maxWait` has passed since the flight began to wait. */
  | { readonly _tag: "WaitedOut" }
  /** Writes are slow, and the flight or an abortable caller has waited another second. */
  | {
    readonly _tag: "Slow"
    readonly error: RequestError
    /** Whether the request for its claim has not left this process. */
    readonly isQueued: boolean
    /** As in `Definition`. */
    readonly loadsWithinCall: boolean
    /** With `loadsWithinCall`: whether storing the value is worth the wait for the claim. */
    readonly awaitsClaim: boolean
  }
  /** A request has failed. `isFatal`: the application would rather fail than do without it. */
  | { readonly _tag: "Failed"; readonly error: RequestError; readonly isFatal: boolean }
  /**
   * The flight is to store nothing. `isTaken`: the key holds other data, which must stay. Any error
   * has been reported.
   */
  | { readonly _tag: "Bypassed"; readonly isTaken?: true }
  /** The load has lasted `maxWait`. */
  | { readonly _tag: "Overdue" }
  /** The id does not give the key any more, just before the load or after it. */
  | { readonly _tag: "IdChanged" }
  /** The connection of its load is in a database transaction, just before the load or after it. */
  | { readonly _tag: "InTransaction" }
  | { readonly _tag: "Loaded"; readonly isStorable: boolean }
  | { readonly _tag: "LoadFailed" }
  | { readonly _tag: "Written"; readonly isStored: boolean }
  /** The look of `Checking` has its answer: the token of the value, unless the key has none. */
  | { readonly _tag: "Checked"; readonly token: number | undefined }
  /** Nobody has a use for the result any more. */
  | { readonly _tag: "Abandoned" }

export type Action =
  | { readonly _tag: "Look" }
  | { readonly _tag: "Claim"; readonly mode: State["mode"] }
  | { readonly _tag: "Wait" }
  | { readonly _tag: "Load" }
  | { readonly _tag: "Store"; readonly token: number }
  /** Deletes the old value, because the new one is not stored: with `token`, under that claim. */
  | { readonly _tag: "Remove"; readonly token?: number }
  /** Lets the process delete the old value as soon as it can, and take no hit of it until then. */
  | { readonly _tag: "Invalidate" }
  /** Both end the claim. `Release` passes it to one process that waits, `Share` to all. */
  | { readonly _tag: "Release" | "Share" }
  /** Later callers are not to wait for the load: `Lapse` in this process, `Yield` in others. */
  | { readonly _tag: "Lapse" | "Yield" }
  /** The result goes only to the caller that has begun the flight. */
  | { readonly _tag: "Isolate" }
  /** Leaves the slow claim to the next flight of the key, and notes that the key was missed. */
  | { readonly _tag: "Forgo" }
  /** Gives callers the loaded value while it is still being written, but never a refresh. */
  | { readonly _tag: "ServeEarly"; readonly callers: "All" | "Abortable" }
  /** Begins a load without a claim for the callers that wait for no running load. */
  | { readonly _tag: "Relieve"; readonly error: RequestError }
  /** Gives callers the value that was found, or was stored, or was only loaded. */
  | { readonly _tag: "Serve"; readonly value: "Found" | "Stored" | "Loaded" }
  /** Fails the callers: without `error`, as the load has failed. */
  | { readonly _tag: "Fail"; readonly error?: RequestError }
  | { readonly _tag: "Report"; readonly kind: BackgroundError; readonly error: unknown }
  /** The key is not to be revalidated for a while. */
  | { readonly _tag: "Pause" }

export type Step = readonly [State, ReadonlyArray<Action>]

export const BYPASSED: Event = { _tag: "Bypassed" }

const LATE = "this process did not reach the cluster for seconds during the load. Check whether " +
  "its event loop was blocked"

const ID_CHANGED = "the id object was mutated after the call, and no longer maps to this key. " +
  "Pass a copy of an id that you change later, and do not edit the id in the load"

const [RELEASE, SHARE, PAUSE] = [{ _tag: "Release" }, { _tag: "Share" }, { _tag: "Pause" }] as const

export const initial = (purpose: Purpose, mayWait: boolean): State => ({
  phase: "Looking",
  purpose,
  revision: 0,
  claim: "None",
  mode: "Wait",
  waitsLeft: mayWait ? WAITS : 0,
  isLate: false,
  hadSlowClaim: false,
  hasLapsed: false,
  isBackground: purpose === "Revalidation",
  leastToken: 0,
  removal: purpose === "Refresh" ? "Due" : "None",
  sparesKey: false
})

const stay = (state: State): Step => [state, []]

const end = (state: State, ...actions: ReadonlyArray<Action>): Step => [
  { ...state, phase: "Ended" },
  actions
]

const look = (state: State): Step => [{ ...state, phase: "Looking" }, [{ _tag: "Look" }]]

const paused = ({ purpose }: State): ReadonlyArray<Action> =>
  purpose === "Revalidation" ? [PAUSE] : []

const invalidation = ({ removal }: State): ReadonlyArray<Action> =>
  removal === "None" ? [] : [{ _tag: "Invalidate" }]

/** A refresh does not wait a second time for a cluster that is unavailable. */
const afterError = (state: State, { _tag }: RequestError): State =>
  state.removal === "Due" && _tag === "Unavailable" ? { ...state, removal: "Deferred" } : state

/** The key holds no older value of this cache. */
const settled = (state: State): State => ({ ...state, sparesKey: true })

/** A load in the background that cannot be stored would serve nobody. */
const bypass = (state: State, ...actions: ReadonlyArray<Action>): Step =>
  state.isBackground
    ? end(state, RELEASE, ...actions, ...paused(state))
    : [{ ...state, phase: "Loading", claim: "None" }, [RELEASE, ...actions, { _tag: "Load" }]]

const mustWin = (state: State, leastToken: number): State =>
  state.purpose === "Refresh" ? { ...state, leastToken } : state

/** The key needs a load, and has not been written since the claim was asked for, if it was. */
const proceed = (state: State): Step => {
  const { claim, waitsLeft } = state
  if (typeof claim === "number") {
    return [{ ...mustWin(state, claim), phase: "Loading" }, [{ _tag: "Load" }]]
  }
  if (claim === "Asked" && (waitsLeft > 0 || state.mode === "Beside")) {
    return [{ ...state, phase: "Waiting" }, [{ _tag: "Wait" }]]
  }
  if (state.mode === "Beside") return bypass(mustWin(state, Infinity))
  const mode = waitsLeft > 0 ? "Wait" : "Beside"
  return [{ ...state, phase: "Claiming", claim: "Asked", mode }, [RELEASE, { _tag: "Claim", mode }]]
}

const suffices = ({ purpose }: State, value: "Fresh" | "Stale" | "Missing"): boolean =>
  purpose === "Miss" ? value !== "Missing" : purpose === "Revalidation" && value === "Fresh"

const isFatal = ({ purpose }: State, event: Event & { _tag: "Failed" }): boolean =>
  event.isFatal && purpose !== "Revalidation"

const reportOf = (error: RequestError): Action => ({
  _tag: "Report",
  kind: error._tag === "Unavailable" ? "Unavailable" : "NotStored",
  error
})

/**
 * Callers get a load without a claim, unless they wait for the claim. If the flight may load in the
 * background, it goes on, so that a slow cluster still stores the value.
 */
const slowClaim = (state: State, event: Event & { _tag: "Slow" }): Step => {
  const { purpose } = state
  const { error } = event
  // Without callers to slow them down, queued claims would pile up.
  if (purpose === "Miss" && event.isQueued) return bypass(state, reportOf(error))
  if (purpose === "Miss" && event.loadsWithinCall) {
    if (event.awaitsClaim) return stay(state)
    const [next, actions] = bypass(state, reportOf(error))
    return [next, [{ _tag: "Forgo" }, ...actions]]
  }
  return [{ ...state, isBackground: purpose !== "Refresh" }, [{ _tag: "Relieve", error }]]
}

const beforeLoad = (state: State, event: Event): Step => {
  const { phase } = state
  switch (event._tag) {
    case "Looked":
      if (phase !== "Looking") return stay(state)
      return suffices(state, event.value)
        ? end(state, RELEASE, { _tag: "Serve", value: "Found" })
        : proceed({ ...state, revision: event.revision })
    case "Claimed":
      return (event.revision === state.revision ? proceed : look)({
        ...state,
        hadSlowClaim: event.wasSlow
      })
    case "Granted":
      return (phase === "Waiting" ? proceed : stay)({ ...state, claim: event.token })
    case "Lost": {
      const next: State = { ...state, claim: "None", waitsLeft: state.waitsLeft - 1 }
      return phase === "Looking" ? stay(next) : look(next)
    }
    case "WaitedOut":
      return (phase === "Waiting" ? proceed : stay)({ ...state, waitsLeft: 0 })
    case "Failed": {
      const { error } = event
      return isFatal(state, event)
        ? end(state, RELEASE, ...invalidation(state), { _tag: "Fail", error })
        : bypass(afterError(state, error), reportOf(error))
    }
    case "Slow":
      return slowClaim(state, event)
    case "Bypassed":
      return bypass(event.isTaken ? settled(state) : state)
    case "Abandoned":
      return end(state, RELEASE)
    default:
      return stay(state)
  }
}

const notStored = (state: State, ...actions: ReadonlyArray<Action>): Step => {
  if (state.removal === "Due") {
    return [{ ...state, phase: "Storing", removal: "Deferred" }, [...actions, { _tag: "Remove" }]]
  }
  const late: ReadonlyArray<Action> = state.isLate
    ? [{ _tag: "Report", kind: "NotStored", error: new Error(LATE) }]
    : []
  const serve: Action = { _tag: "Serve", value: "Loaded" }
  return end(state, SHARE, ...actions, ...late, ...invalidation(state), serve)
}

/** The value could have been stored, but a write or an invalidation has come first. */
const overtaken = (state: State): Step =>
  state.leastToken === 0 ? notStored(state) : [{ ...state, phase: "Checking" }, [{ _tag: "Look" }]]

const store = (state: State, token: number): Step => {
  const early: ReadonlyArray<Action> = state.hadSlowClaim
    ? [{ _tag: "ServeEarly", callers: "Abortable" }]
    : []
  return [{ ...state, phase: "Storing" }, [{ _tag: "Store", token }, ...early]]
}

const lapse = (state: State, ...actions: ReadonlyArray<Action>): Step => [
  { ...state, hasLapsed: true },
  [...actions, { _tag: "Lapse" }]
]

/** The value is neither stored nor shared. */
const isolate = (state: State, ...actions: ReadonlyArray<Action>): Step =>
  state.purpose === "Revalidation"
    ? end(state, RELEASE, PAUSE, ...actions)
    : [{ ...state, claim: "None", leastToken: 0 }, [SHARE, ...actions, { _tag: "Isolate" }]]

const idChanged = (state: State): Step => {
  const kind = state.purpose === "Revalidation" ? "NotRefreshed" : "NotStored"
  return isolate(state, { _tag: "Report", kind, error: new Error(ID_CHANGED) })
}

const loading = (state: State, event: Event): Step => {
  const { claim: token, purpose } = state
  switch (event._tag) {
    case "Lost":
      return lapse({ ...state, claim: "None", isLate: event.isLate })
    case "Overdue":
      return typeof token === "number" ? lapse(state, { _tag: "Yield" }) : lapse(state)
    case "IdChanged":
      return idChanged(state)
    case "InTransaction":
      return isolate(state)
    case "Loaded":
      if (typeof token !== "number") return (event.isStorable ? overtaken : notStored)(state)
      if (event.isStorable) return store(state, token)
      if (purpose !== "Revalidation") return notStored(state)
      return [{ ...state, phase: "Storing" }, [{ _tag: "Remove", token }]]
    case "LoadFailed":
      return end(state, SHARE, ...paused(state), { _tag: "Fail" })
    case "Abandoned":
      return end(state, RELEASE)
    default:
      return stay(state)
  }
}

/** The write itself ends the claim. */
const afterLoad = (state: State, event: Event): Step => {
  switch (event._tag) {
    case "Lost":
      return stay({ ...state, claim: "None", isLate: event.isLate })
    case "Checked": {
      if (state.phase !== "Checking") return stay(state)
      // Older loads cannot be stored after a younger one, or after the write that ended the claim.
      const isSettled = event.token === undefined
        ? state.claim === "None" && !state.isLate
        : event.token > state.leastToken
      return notStored(isSettled ? settled(state) : state)
    }
    case "Slow":
      return [state, [
        { _tag: "ServeEarly", callers: "All" },
        { _tag: "Relieve", error: event.error }
      ]]
    case "Bypassed":
      return notStored(settled(state))
    case "Written":
      if (event.isStored) return end(state, RELEASE, { _tag: "Serve", value: "Stored" })
      return state.removal === "Deferred"
        ? notStored({ ...state, removal: "None" })
        : overtaken(state)
    case "Failed": {
      const { error } = event
      return isFatal(state, event)
        ? end(state, SHARE, ...invalidation(state), { _tag: "Fail", error })
        : notStored(afterError(state, error), ...paused(state), {
          _tag: "Report",
          kind: "NotStored",
          error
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
    case "Checking":
      return afterLoad(state, event)
    case "Ended":
      return stay(state)
    default:
      return beforeLoad(state, event)
  }
}
