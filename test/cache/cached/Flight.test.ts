import { describe, expect, it } from "vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import type { Action, Event, Purpose } from "../../../src/cache/cached/loader/Flight.ts"
import { initial, step, WAITS } from "../../../src/cache/cached/loader/Flight.ts"

const error = { _tag: "Unavailable" } as const

const slow = {
  _tag: "Slow",
  error,
  isQueued: false,
  loadsWithinCall: true,
  awaitsClaim: false
} as const

/** The key had the revision 1 at the lookup, and has 2 once it has changed. */
const EVENTS = {
  missing: { _tag: "Looked", value: "Missing", revision: 1 },
  "missing again": { _tag: "Looked", value: "Missing", revision: 2 },
  stale: { _tag: "Looked", value: "Stale", revision: 1 },
  fresh: { _tag: "Looked", value: "Fresh", revision: 1 },
  unchanged: { _tag: "Claimed", revision: 1, wasSlow: false },
  "slowly unchanged": { _tag: "Claimed", revision: 1, wasSlow: true },
  changed: { _tag: "Claimed", revision: 2, wasSlow: false },
  "old node": { _tag: "Claimed", revision: undefined, wasSlow: false },
  granted: { _tag: "Granted", token: 7 },
  lost: { _tag: "Lost", isLate: false },
  late: { _tag: "Lost", isLate: true },
  "waited out": { _tag: "WaitedOut" },
  down: { _tag: "Failed", error, isFatal: false },
  fatal: { _tag: "Failed", error, isFatal: true },
  slow,
  "slow queued": { ...slow, isQueued: true },
  "slow awaited": { ...slow, awaitsClaim: true },
  "slow with staleFor": { ...slow, loadsWithinCall: false },
  rejected: { _tag: "Failed", error: { _tag: "Invalid" }, isFatal: false },
  bypassed: { _tag: "Bypassed" },
  taken: { _tag: "Bypassed", isTaken: true },
  overdue: { _tag: "Overdue" },
  "id changed": { _tag: "IdChanged" },
  "in a transaction": { _tag: "InTransaction" },
  absent: { _tag: "Checked", token: undefined },
  older: { _tag: "Checked", token: 6 },
  younger: { _tag: "Checked", token: 8 },
  loaded: { _tag: "Loaded", isStorable: true },
  unstorable: { _tag: "Loaded", isStorable: false },
  threw: { _tag: "LoadFailed" },
  stored: { _tag: "Written", isStored: true },
  refused: { _tag: "Written", isStored: false },
  abandoned: { _tag: "Abandoned" }
} satisfies Record<string, Event>

const textOf = (action: Action): string =>
  [
    action._tag,
    ...["mode", "value", "kind", "callers"].flatMap((name) => Reflect.get(action, name) ?? [])
  ]
    .join(" ")

/** The actions that the last of these events causes. */
const after = (events: string, purpose: Purpose = "Miss", mayWait = true): string => {
  let [state, actions] = [initial(purpose, mayWait), [] as ReadonlyArray<Action>]
  for (const name of events.split(", ")) {
    ;[state, actions] = step(state, EVENTS[name as keyof typeof EVENTS])
  }
  const text = actions.map(textOf).join(", ")
  return state.sparesKey ? text.replace("Remove", "Remove only the implicit tag") : text
}

const CLAIMED = "missing, granted, unchanged"

describe("a miss", () => {
  it.each([
    ["claims its key", "missing", "Release, Claim Wait"],
    ["loads without a second look", CLAIMED, "Load"],
    ["stores under its claim", `${CLAIMED}, loaded`, "Store"],
    ["serves all with what is stored", `${CLAIMED}, loaded, lost, stored`, "Release, Serve Stored"],
    ["looks again if the key has changed", "missing, granted, changed", "Look"],
    ["or if the node does not say", "missing, granted, old node", "Look"],
    ["keeps its claim for that look", "missing, granted, changed, missing again", "Load"],
    ["takes a stale value that it finds", "missing, changed, stale", "Release, Serve Found"],
    ["waits for another process", "missing, unchanged", "Wait"],
    ["looks for the value of that process", "missing, unchanged, lost", "Look"],
    ["loads if that has stored nothing", "missing, unchanged, granted", "Load"],
    ["loads beside it after maxWait", "missing, unchanged, waited out", "Release, Claim Beside"],
    [
      "claims anew what it has lost during a look",
      "missing, changed, lost, missing",
      "Release, Claim Wait"
    ],
    ["yields its claim after maxWait", `${CLAIMED}, overdue`, "Yield, Lapse"],
    ["and still stores", `${CLAIMED}, overdue, loaded`, "Store"],
    [
      "goes on alone if its id changes",
      `${CLAIMED}, id changed`,
      "Share, Report NotStored, Isolate"
    ],
    ["lapses if it loses its claim", `${CLAIMED}, lost`, "Lapse"],
    ["then stores nothing", `${CLAIMED}, lost, loaded`, "Share, Serve Loaded"],
    [
      "and tells if the time was why",
      `${CLAIMED}, late, loaded`,
      "Share, Report NotStored, Serve Loaded"
    ],
    [
      "lets all who wait load if it is refused",
      `${CLAIMED}, loaded, refused`,
      "Share, Serve Loaded"
    ],
    ["or cannot be stored", `${CLAIMED}, unstorable`, "Share, Serve Loaded"],
    ["or fails", `${CLAIMED}, threw`, "Share, Fail"],
    ["but only one if it is abandoned", `${CLAIMED}, abandoned`, "Release"],
    ["loads without the cluster", "missing, down", "Release, Report Unavailable, Load"],
    ["unless the application would rather fail", "missing, fatal", "Release, Fail"],
    ["finishes a fill that nobody waits for", `${CLAIMED}, loaded, abandoned`, ""]
  ])("%s", (_, events, actions) => expect(after(events)).toBe(actions))

  it("waits for a limited number of loads, and then loads whatever becomes of its claim", () => {
    const waits = `missing${", unchanged, lost, missing".repeat(WAITS)}`
    expect(after(waits)).toBe("Release, Claim Beside")
    expect(after(`${waits}, granted, lost, missing`)).toBe("Release, Load")
    expect(after("missing", "Miss", false)).toBe("Release, Claim Beside")
  })
})

describe("a miss on a slow cluster", () => {
  it.each([
    ["leaves its claim to the next", "missing, slow", "Forgo, Release, Report Unavailable, Load"],
    ["drops a claim that is not sent", "missing, slow queued", "Release, Report Unavailable, Load"],
    ["waits for a claim that is worth it", "missing, slow awaited", ""],
    ["goes on in the background if it may", "missing, slow with staleFor", "Relieve"],
    ["does not wait for its fill", `${CLAIMED}, loaded, slow`, "ServeEarly All, Relieve"],
    [
      "spares abortable callers a second slow write",
      "missing, granted, slowly unchanged, loaded",
      "Store, ServeEarly Abortable"
    ]
  ])("%s", (_, events, actions) => expect(after(events)).toBe(actions))
})

describe("a revalidation", () => {
  it.each([
    ["goes on if the value is still stale", "stale, granted, changed, stale", "Load"],
    ["ends if it is fresh", "stale, granted, changed, fresh", "Release, Serve Found"],
    ["does not load what it could not store", "stale, fatal", "Release, Report Unavailable, Pause"],
    ["pauses after its load has failed", "stale, granted, unchanged, threw", "Share, Pause, Fail"],
    ["removes a value that it cannot replace", "stale, granted, unchanged, unstorable", "Remove"]
  ])("%s", (_, events, actions) => expect(after(events, "Revalidation")).toBe(actions))
})

describe("a refresh", () => {
  const SERVED = "Share, Serve Loaded"
  const ONLY_OUTER = "Remove only the implicit tag"
  const INVALIDATED = "Share, Invalidate, Serve Loaded"
  const REPORTED = "Share, Report NotStored, Invalidate, Serve Loaded"
  it.each([
    ["loads although the value is fresh", "fresh, granted, unchanged", "Load"],
    ["looks at the key if its claim was lost", `${CLAIMED}, lost, loaded`, "Look"],
    ["removes an older value", `${CLAIMED}, lost, loaded, older`, "Remove"],
    ["and only then returns", `${CLAIMED}, lost, loaded, older, refused`, SERVED],
    ["leaves a younger one", `${CLAIMED}, lost, loaded, younger`, ONLY_OUTER],
    ["leaves the loads after an invalidation", `${CLAIMED}, lost, loaded, absent`, ONLY_OUTER],
    ["ends older loads if a tag has refused it", `${CLAIMED}, loaded, refused, absent`, "Remove"],
    ["leaves the removal to its process in an outage", "down, loaded", INVALIDATED],
    ["also if that begins during its write", `${CLAIMED}, loaded, down`, REPORTED],
    ["or during its removal", `${CLAIMED}, unstorable, down`, REPORTED],
    ["also if it fails", "fatal", "Release, Invalidate, Fail"],
    ["also if it fails during its write", `${CLAIMED}, loaded, fatal`, "Share, Invalidate, Fail"],
    ["removes the value if it gets no claim", "missing, rejected, loaded", "Remove"],
    ["or if its write is rejected", `${CLAIMED}, loaded, rejected`, "Report NotStored, Remove"],
    ["or if its own cannot be stored", `${CLAIMED}, unstorable`, "Remove"],
    ["even after its claim has expired", `${CLAIMED}, late, unstorable`, "Remove"],
    ["or if its id has changed", `${CLAIMED}, id changed, loaded`, "Remove"],
    ["or if it is private", "bypassed, loaded", "Remove"],
    ["leaves the data of others in its key", "taken, loaded", ONLY_OUTER]
  ])("%s", (_, events, actions) => expect(after(events, "Refresh")).toBe(actions))
})

it("in any order of events, a flight loads once, writes only under its claim, and ends that", () => {
  const draw = PseudoRandom.from(1)
  const events = Object.values(EVENTS)
  for (let run = 0; run < 3_000; run++) {
    let state = initial((["Miss", "Revalidation", "Refresh"] as const)[draw(3)]!, draw(2) === 0)
    const done: Array<string> = []
    let isHeld = false
    while (state.phase !== "Ended") {
      const event = events[draw(events.length)]!
      if (event._tag === "Claimed" && state.phase !== "Claiming") continue
      if (event._tag === "Granted" && state.claim !== "Asked") continue
      if (event._tag === "Granted" || event._tag === "Lost") isHeld = event._tag === "Granted"
      const [next, actions] = step(state, event)
      for (const { _tag, ...more } of actions) {
        if (_tag === "Release" || _tag === "Share") isHeld = false
        const isRemoval = state.purpose === "Refresh" && _tag === "Remove" && !("token" in more) &&
          !done.includes("Remove") && done.includes("Load")
        expect(!/Store|Remove|Yield/.test(_tag) || isRemoval || (isHeld && done.includes("Load")))
          .toBe(true)
        done.push(_tag)
      }
      state = next
    }
    expect(done.filter((tag) => tag === "Load").length).toBeLessThanOrEqual(1)
    expect(done.findLast((tag) => /Claim|Release|Share/.test(tag))).not.toBe("Claim")
  }
})
