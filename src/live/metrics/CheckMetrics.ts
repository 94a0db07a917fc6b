/** The metrics of the checks of a node (node/checks). */
import { reportedMillis } from "../../kv/store/LastReset.ts"
import type { Store } from "../../kv/store/Store.ts"
import { isAlarm } from "../../node/checks/ComparisonRules.ts"
import type { SlowFollower } from "../../node/checks/SlowFollowers.ts"
import type { Status } from "../../node/Node.ts"
import { logAheadMillis } from "../Alarms.ts"
import type { Row } from "./Metric.ts"
import { gauge, group, text } from "./Metric.ts"

interface Source {
  readonly status: Status
  readonly store: Store
}

const resultOf = ({ status: { comparing } }: Source): string => {
  if (comparing.last === undefined) return comparing.isOn ? "none" : "off"
  return isAlarm(comparing.last) ? "differ" : "agree"
}

const ids = (role: "members" | "outvoted" | "suspects", help: string): Row<Source> =>
  text(`comparison_${role}`, help, ({ status }) => status.comparing.last?.[role].join(",") ?? "")

const slowFollowers = ({ status }: Source): ReadonlyArray<readonly [string, SlowFollower]> =>
  status.slowFollowers.map((each) => [each.id, each])

export const rows: ReadonlyArray<Row<Source>> = [
  gauge(
    "clock_error_seconds",
    "clock_error_seconds",
    "Clock skew: how far the node's clock is ahead of the majority's clocks; 0 within 3 s.",
    ({ status }) => status.clockErrorMillis / 1_000
  ),
  gauge(
    "log_time_ahead_seconds",
    "log_time_ahead_seconds",
    "How far the log time, by which keys expire, is ahead of the node's clock; 0 within 3 s.",
    ({ status, store }) => logAheadMillis(status, store) / 1_000
  ),
  gauge(
    "log_time_reset_seconds",
    "log_time_reset_seconds",
    "How far the log time was set back, for an hour after that reset; otherwise 0.",
    ({ status, store }) => reportedMillis(store.lastReset, status.nowMillis) / 1_000
  ),
  text(
    "comparison",
    "The last comparison of the replicas: `agree`, `differ`, `none` or `off`.",
    resultOf
  ),
  gauge(
    "",
    "replicas_differ",
    "1 if the last comparison found that the replicas have different data.",
    (each) => Number(resultOf(each) === "differ")
  ),
  gauge(
    "comparison_age_seconds",
    "comparison_age_seconds",
    "Time since the last comparison of the replicas; -1 if there is none.",
    ({ status: { comparing, nowMillis } }) =>
      comparing.last === undefined
        ? -1
        : Math.max(0, Math.floor((nowMillis - comparing.last.atMillis) / 1_000))
  ),
  text(
    "comparison_index",
    "Log index of the last comparison.",
    ({ status }) => status.comparing.last?.index ?? 0
  ),
  ids("members", "The members that took part in the last comparison."),
  ids("suspects", "The members whose data may be wrong."),
  ids("outvoted", "The members whose data differ from the data of a majority."),
  text(
    "comparison_running",
    "The members that are hashing their data for a comparison.",
    ({ status }) => status.comparing.digesting.join(",")
  ),
  gauge(
    "heartbeat_delay_seconds",
    "heartbeat_delay_seconds",
    "How long the leader's heartbeats wait behind data; 0 unless its links stay congested.",
    ({ status }) => status.heartbeatDelayMillis / 1_000
  ),
  gauge(
    "disk_wait_seconds",
    "disk_wait_seconds",
    "For how long the oldest pending write or fsync of the log has waited for the disk.",
    ({ status }) => status.diskWaitMillis / 1_000
  ),
  group<Source, SlowFollower>("slow_member_", "member", slowFollowers, [
    gauge(
      "taken",
      "slow_member_taken_bytes_per_second",
      "Replication rate of a member that cannot catch up. Only the leader reports it.",
      ({ taken }) => taken
    ),
    gauge(
      "written",
      "slow_member_written_bytes_per_second",
      "Write rate of the clients while a member cannot catch up.",
      ({ written }) => written
    )
  ])
]
