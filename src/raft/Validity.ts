/**
 * Checks whether a message could have come from a correct peer. Checksums detect corruption on the
 * network. These checks reject messages that a faulty or foreign sender has created, so that the
 * rest of the core can rely on what a message contains.
 */
import type { Configuration } from "./Configuration.ts"
import type { Entry } from "./Entry.ts"
import type { EntryId, Term } from "./EntryId.ts"
import type { NodeId } from "./Event.ts"
import type {
  Append,
  Message,
  OfRound,
  PreVoteResponse,
  SnapshotChunk,
  VoteResponse
} from "./Message.ts"
import type { Snapshot } from "./snapshots/Snapshot.ts"

const isCount = (value: unknown): value is number =>
  typeof value === "number" && Number.isSafeInteger(value) && value >= 0

const isEntryId = (value: unknown): value is EntryId => {
  if (typeof value !== "object" || value === null) return false
  const { index, term } = value as Partial<EntryId>
  return isCount(term) && isCount(index) && (index > 0) === (term > 0)
}

/**
 * Whether the entries directly follow `prev`, with terms that never decrease and never exceed the
 * sender's term.
 */
const areContinuous = ({ entries, prev, term }: Append): boolean => {
  if (!Array.isArray(entries) || !isCount(prev.index + entries.length)) return false
  let before: Term = prev.term
  let index = prev.index
  for (const entry of entries as ReadonlyArray<Partial<Entry> | undefined>) {
    if (typeof entry !== "object" || entry === null) return false
    index += 1
    if (entry.index !== index || !isCount(entry.term)) return false
    if (entry.term < before || entry.term > term || entry.term === 0) return false
    if (!holdsItsKind(entry)) return false
    before = entry.term
  }
  return true
}

const holdsItsKind = (entry: Partial<Entry>): boolean => {
  switch (entry.kind) {
    case "Noop":
    case "Command":
      return ArrayBuffer.isView(entry.bytes)
    case "Configuration":
      return isConfiguration(entry.configuration) && entry.configuration.index === entry.index
    default:
      return false
  }
}

/**
 * Whether `value` is a configuration with at least one voter, no duplicates, and no node that is
 * both voter and learner.
 */
const isConfiguration = (value: unknown): value is Configuration => {
  if (typeof value !== "object" || value === null) return false
  const { addresses, featureLevel, index, learners, leaving, outgoing, sync, voters } =
    value as Partial<Configuration>
  if (sync !== undefined && sync !== "everysec") return false
  if (featureLevel !== undefined && !(isCount(featureLevel) && featureLevel > 1)) return false
  if (!isCount(index) || typeof addresses !== "object" || addresses === null) return false
  if (!areIds(voters) || !areIds(outgoing) || !areIds(learners) || !areIds(leaving)) return false
  return voters.length > 0 && leaving.every((id) => voters.includes(id)) &&
    !learners.some((id) => voters.includes(id) || outgoing.includes(id)) &&
    Object.values(addresses).every((address) => typeof address === "string")
}

const areIds = (value: unknown): value is ReadonlyArray<NodeId> =>
  Array.isArray(value) && value.every((id) => typeof id === "string") &&
  new Set(value).size === value.length

const isSnapshot = (value: unknown): value is Snapshot => {
  if (typeof value !== "object" || value === null) return false
  const { checksum, configuration, id, sizeBytes } = value as Partial<Snapshot>
  if (!isEntryId(id) || id.index === 0 || !isCount(sizeBytes) || !isCount(checksum)) return false
  return isConfiguration(configuration) && configuration.index <= id.index
}

/** Whether the chunk is not empty and lies within the snapshot. */
const isChunk = ({ bytes, offset, snapshot, term }: SnapshotChunk): boolean =>
  isSnapshot(snapshot) && snapshot.id.term <= term && isCount(offset) &&
  ArrayBuffer.isView(bytes) && bytes.length > 0 && offset + bytes.length <= snapshot.sizeBytes

const isVote = ({ granted, isConditional }: PreVoteResponse | VoteResponse): boolean =>
  typeof granted === "boolean" &&
  (isConditional === undefined || (granted && isConditional === true))

const isOfRound = ({ isWaived, round }: OfRound): boolean =>
  isCount(round) && (isWaived === undefined || isWaived === true)

export const isValid = (message: Message): boolean => {
  if (typeof message !== "object" || message === null || !isCount(message.term)) return false
  switch (message._tag) {
    case "PreVoteRequest":
      return isCount(message.campaignTerm) && isEntryId(message.last)
    case "PreVoteResponse":
      return isCount(message.campaignTerm) && isVote(message)
    case "VoteRequest":
      return isEntryId(message.last) && message.last.term < message.term &&
        (message.transfer === undefined || message.transfer === true)
    case "VoteResponse":
      return isVote(message)
    case "Append":
      return isOfRound(message) && isCount(message.commit) && isEntryId(message.prev) &&
        message.prev.term <= message.term && areContinuous(message)
    case "AppendAccepted":
      return isCount(message.round) && isCount(message.match)
    case "AppendRejected":
      return isCount(message.round) && isCount(message.rejected) && isEntryId(message.hint)
    case "Heartbeat":
      return isOfRound(message) && isCount(message.commit)
    case "HeartbeatResponse":
      return isCount(message.round) && isCount(message.verifiedTo)
    case "ReadIndexRequest":
    case "ReadIndexRefused":
      return isCount(message.id)
    case "ReadIndexGranted":
      return isCount(message.id) && isCount(message.index)
    case "ReadLeaseRequest":
    case "ReadLeaseReturned":
      return isCount(message.process) && isCount(message.askedAt)
    case "ReadLeaseGranted":
      return [message.process, message.askedAt, message.commit, message.ticks].every(isCount)
    case "RejoinRequest":
      return isCount(message.process) && isEntryId(message.last) &&
        message.last.term <= message.term
    case "RejoinResponse":
      return isCount(message.process) && isCount(message.last)
    case "SnapshotChunk":
      return isOfRound(message) && isChunk(message)
    case "SnapshotProgress":
      return isCount(message.round) && isEntryId(message.id) && isCount(message.offset) &&
        isCount(message.receivedBytes)
    case "Dismissed":
      return isCount(message.index)
    case "ReadLeaseRecalled":
    case "TimeoutNow":
      return true
    default:
      return false
  }
}
