/** Bugs of a node whose event loop is often late. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "PA01",
    title: "A leader sends no heartbeat between short pauses",
    source: "analysis",
    file: "raft/Raft.ts",
    find: "event.heldUp && event.count > 0 && next.role === \"Leader\"",
    replace: "false",
    test: {
      file: "node/Throttling.medium.test.ts",
      name: "repeated short pauses of the leader cause no election"
    }
  },
  {
    id: "PA02",
    title: "A throttled leader keeps a dead holder's lock",
    source: "analysis",
    file: "node/LeaderChores.ts",
    find: "-= lagTicks",
    replace: "-= 0",
    test: {
      file: "node/Throttling.medium.test.ts",
      name: "a leader that pauses for 150 ms at a time ends only a dead holder's lock, on time"
    }
  },
  {
    id: "PA03",
    title: "A throttled leader ends leases early",
    source: "analysis",
    file: "node/LeaderChores.ts",
    find: "-= lagTicks",
    replace: "-= 2 * lagTicks",
    test: {
      file: "node/Throttling.medium.test.ts",
      name: "a leader that pauses for 150 ms at a time ends only a dead holder's lock, on time"
    }
  },
  {
    id: "PA04",
    title: "A single pause counts against leases",
    source: "analysis",
    file: "node/Ticker.ts",
    find: "longestLagTicks, MOST_LAG_TICKS)",
    replace: "MOST_LAG_TICKS)",
    test: {
      file: "node/Throttling.medium.test.ts",
      name: "one pause of 990 ms does not end a lease that has little time left"
    }
  },
  {
    id: "PA05",
    title: "A second long pause counts in full against leases",
    source: "analysis",
    file: "node/Ticker.ts",
    find: "longestLagTicks, MOST_LAG_TICKS)",
    replace: "longestLagTicks)",
    test: {
      file: "node/Ticker.test.ts",
      name: "reports lag as repeated only up to the longest of its series, and up to 1 s"
    }
  },
  {
    id: "PA06",
    title: "A series of pauses never ends",
    source: "analysis",
    file: "node/Ticker.ts",
    find: ">= SERIES_GAP_MILLIS",
    replace: "< 0",
    test: {
      file: "node/Ticker.test.ts",
      name: "reports lag as repeated only up to the longest of its series, and up to 1 s"
    }
  },
  {
    id: "PA07",
    title: "Requests hardly time out while long pauses repeat",
    source: "analysis",
    file: "node/Ticker.ts",
    find: ": repeatedLagTicks",
    replace: ": 0",
    test: {
      file: "node/Ticker.test.ts",
      name: "counts no time that has not passed, in the turns between a pause and the alarm"
    }
  },
  {
    id: "PA08",
    title: "A late heartbeat waits for another round of the event loop",
    source: "analysis",
    file: "node/NodeProgram.ts",
    find: "inbox.turnNow()",
    replace: "inbox.offer({ _tag: \"Wake\" })",
    test: {
      file: "node/LateAlarm.test.ts",
      name: "only a leader whose alarm is late takes its turn before the sockets are read"
    }
  }
]
