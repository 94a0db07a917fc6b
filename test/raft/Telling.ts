/**
 * Describes each action of a node in one line. A position is written as term/index, an entry as
 * term/index=command: 2/7=x, or 2/7=noop.
 */
import type { Action, HardState, Observation, Outcome, Persist } from "../../src/raft/Action.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import type { Entry } from "../../src/raft/Entry.ts"
import type { EntryId } from "../../src/raft/EntryId.ts"
import * as Log from "../../src/raft/Log.ts"
import type { Message, PreVoteResponse, VoteResponse } from "../../src/raft/Message.ts"
import type { Snapshot } from "../../src/raft/snapshots/Snapshot.ts"
import type { Shell } from "./Shell.ts"

const position = ({ index, term }: EntryId): string => `${term}/${index}`

const entry = (self: Entry): string => `${position(self)}=${content(self)}`

const content = (self: Entry): string => {
  switch (self.kind) {
    case "Noop":
      return "noop"
    case "Command":
      return String.fromCharCode(...self.bytes)
    case "Configuration":
      return `[${Configurations.describe(self.configuration)}]`
  }
}

const list = (entries: ReadonlyArray<Entry>): string =>
  entries.length === 0 ? "no entries" : entries.map(entry).join(" ")

const granted = (message: PreVoteResponse | VoteResponse): string => {
  if (!message.granted) return "rejected"
  return message.isConditional === true ? "granted if all do" : "granted"
}

const snapshotText = ({ id, sizeBytes }: Snapshot): string =>
  `the snapshot up to ${position(id)} (${sizeBytes} bytes)`

export const message = (self: Message): string => {
  const head = `${self._tag} of term ${self.term}`
  switch (self._tag) {
    case "PreVoteRequest":
      return `${head} for term ${self.campaignTerm}, last ${position(self.last)}`
    case "PreVoteResponse":
      return `${head} for term ${self.campaignTerm}: ${granted(self)}`
    case "VoteRequest":
      return `${head}, last ${position(self.last)}${
        self.transfer === true ? ", for a transfer" : ""
      }`
    case "VoteResponse":
      return `${head}: ${granted(self)}`
    case "Append": {
      const { commit, entries, prev, round } = self
      return `${head}, round ${round}: after ${position(prev)} ${list(entries)}, commit ${commit}`
    }
    case "AppendAccepted":
      return `${head}, round ${self.round}: up to ${self.match}`
    case "AppendRejected": {
      const { hint, rejected, round } = self
      return `${head}, round ${round}: rejects ${rejected}, hint ${position(hint)}`
    }
    case "Heartbeat":
      return `${head}, round ${self.round}: commit ${self.commit}`
    case "HeartbeatResponse":
      return `${head}, round ${self.round}: matches up to ${self.verifiedTo}`
    case "ReadIndexRequest":
    case "ReadIndexRefused":
      return `${head}: #${self.id}`
    case "ReadIndexGranted":
      return `${head}: #${self.id} at ${self.index}`
    case "ReadLeaseRequest":
    case "ReadLeaseReturned":
      return `${head}: tick ${self.askedAt}`
    case "ReadLeaseGranted":
      return `${head}: ${self.ticks} ticks from tick ${self.askedAt}, commit ${self.commit}`
    case "ReadLeaseRecalled":
      return head
    case "RejoinRequest":
      return `${head}, last ${position(self.last)}`
    case "RejoinResponse":
      return `${head}: up to ${self.last}`
    case "SnapshotChunk": {
      const { bytes, offset, round, snapshot } = self
      return `${head}, round ${round}: bytes ${offset} to ${offset + bytes.length} of ${
        snapshotText(snapshot)
      }`
    }
    case "SnapshotProgress": {
      const { id, offset, receivedBytes, round } = self
      return `${head}, round ${round}: has ${receivedBytes} bytes of the snapshot up to ` +
        `${position(id)}, in response to the chunk at ${offset}`
    }
    case "Dismissed":
      return `${head}: removed at ${self.index}`
    case "TimeoutNow":
      return head
  }
}

const hardState = ({ term, vote }: HardState): string =>
  `term ${term}, ${vote === undefined ? "no vote" : `vote for ${vote}`}`

export const write = ({ append, hardState: hard, seq, truncateFrom }: Persist): string => {
  const parts = [
    ...(hard === undefined ? [] : [hardState(hard)]),
    ...(truncateFrom === undefined ? [] : [`truncate from ${truncateFrom}`]),
    ...(append.length === 0 ? [] : [list(append)])
  ]
  return `write ${seq}: ${parts.join("; ")}`
}

const outcome = (self: Outcome): string => {
  switch (self._tag) {
    case "Committed":
      return `committed at ${self.index}`
    case "Readable":
      return `readable at ${self.index}`
    case "Transferred":
      return `leadership transferred to ${self.to}`
    case "TransferFailed":
      return `leadership not transferred: ${self.why}`
    case "MembershipChanged":
      return `members changed at ${self.index}`
    case "MembershipRefused":
      return `members not changed: ${self.why}`
    case "NotLeader":
      return self.leader === undefined ? "no leader" : `the leader is ${self.leader}`
    case "Overloaded":
      return "overloaded"
    case "Unknown":
      return "unknown"
    case "SnapshotDurable":
      return `snapshot up to ${self.index}`
    case "SnapshotFailed":
      return "no snapshot"
  }
}

const observation = (self: Observation): string => {
  switch (self._tag) {
    case "BecameFollower":
      return `becomes a follower in term ${self.term}: ${self.why}`
    case "BecamePreCandidate":
      return `starts a pre-vote in term ${self.term}`
    case "BecameCandidate":
      return `becomes a candidate in term ${self.term}`
    case "BecameLeader":
      return `becomes the leader of term ${self.term}`
    case "LeaderKnown":
      return `follows ${self.leader} in term ${self.term}`
    case "Truncated":
      return `drops entries ${self.from} to ${self.to}`
    case "Compacted":
      return `compacts entries up to ${self.upTo}, which its snapshot up to ${self.snapshot} covers`
    case "Streaming":
      return `sends ${self.to} its snapshot up to ${self.snapshot}`
    case "Installed":
      return `installs a snapshot up to ${self.snapshot}`
    case "ConfigurationChanged": {
      const { configuration, isCommitted } = self
      const members = Configurations.describe(configuration)
      return isCommitted
        ? `knows that configuration ${configuration.index} is committed: ${members}`
        : `uses configuration ${configuration.index}: ${members}`
    }
    case "Removed":
      return `was removed at ${self.index}`
    case "Rejoined":
      return `has rejoined in term ${self.term}`
    case "MayHaveLostEntries":
      return `may have lost committed entries before term ${self.term}`
    case "FollowerWentBack":
      return `finds that ${self.peer} lacks entries up to ${self.acknowledged}`
    case "TransferBegun":
      return `begins to transfer leadership to ${self.to} in term ${self.term}`
    case "Transferred":
      return `has transferred leadership to ${self.to}`
    case "TransferAbandoned":
      return `abandons the transfer to ${self.to}: ${self.why}`
  }
}

/** `nameOf` returns the name of a request by its ref. */
export const action = (self: Action, nameOf: (ref: number) => string): string => {
  switch (self._tag) {
    case "Persist":
      return `begins ${write(self)}`
    case "Send":
      return `to ${self.to}: ${message(self.message)}`
    case "Apply":
      return `applies ${list(self.entries)}`
    case "Reply":
      return `replies to ${nameOf(self.ref)}: ${outcome(self.outcome)}`
    case "Observe":
      return observation(self.observation)
    case "InstallSnapshot":
      return `begins write ${self.seq}: replace the log with ${snapshotText(self.snapshot)}`
    case "Compact":
      return `begins write ${self.seq}: compact up to ${position(self.upTo)}, with ` +
        snapshotText(self.snapshot)
    case "TakeSnapshot":
      return `takes a snapshot up to ${position(self.id)}`
    case "RestoreSnapshot":
      return `restores ${snapshotText(self.snapshot)}`
    case "SendChunk":
      return `to ${self.to}: ${self.lengthBytes} bytes from ${self.offset} of ${
        snapshotText(self.snapshot)
      }`
    case "StoreChunk":
      return `stores ${self.bytes.length} bytes at ${self.offset} of ${snapshotText(self.snapshot)}`
  }
}

export const node = ({ config: { id }, disk, isUp, state }: Shell): string => {
  if (!isUp) return `${id} is down, on disk: ${hardState(disk.hardState)}, ${list(disk.entries)}`
  const { applied, commit, log, role, stable } = state
  const entries = Log.slice(log, 1, log.last, Infinity)
  const indexes = `commit ${commit}, applied ${applied}, durable ${stable}`
  return `${id} ${role}, ${hardState(state)}, ${indexes}: ${list(entries)}`
}
