/**
 * All bugs that the simulator or a named test must find.
 */
import { mutants as admission } from "./AdmissionMutants.js"
import { mutants as ahead } from "./AheadMutants.js"
import { mutants as background } from "./BackgroundMutants.js"
import { mutants as catchUp } from "./CatchUpMutants.js"
import { mutants as changes } from "./ChangesMutants.js"
import { mutants as cheapHits } from "./CheapHitMutants.js"
import { mutants as cheapReads } from "./CheapReadMutants.js"
import { mutants as checks } from "./CheckMutants.js"
import { mutants as clients } from "./ClientsMutants.js"
import { mutants as congestion } from "./CongestionMutants.js"
import { mutants as connectDry } from "./ConnectDryMutants.js"
import { mutants as counters } from "./CounterMutants.js"
import { mutants as databases } from "./DatabaseMutants.js"
import { mutants as dryRuns } from "./DryRunMutants.js"
import { mutants as durability } from "./DurabilityMutants.js"
import { mutants as failovers } from "./FailoverMutants.js"
import { mutants as featureLevels } from "./FeatureLevelMutants.js"
import { mutants as fleet } from "./FleetMutants.js"
import { mutants as givingWay } from "./GivingWayMutants.js"
import { mutants as guards } from "./GuardMutants.js"
import { mutants as heldWrites } from "./HeldWriteMutants.js"
import { mutants as holders } from "./HolderMutants.js"
import { mutants as leases } from "./LeaseMutants.js"
import { mutants as membership } from "./MembershipMutants.js"
import { mutants as model } from "./ModelMutants.js"
import type { Mutant } from "./Mutant.js"
import { mutants as pauses } from "./PauseMutants.js"
import { mutants as quorums } from "./QuorumMutants.js"
import { mutants as readLeases } from "./ReadLeaseMutants.js"
import { mutants as reads } from "./ReadsMutants.js"
import { mutants as redis } from "./RedisMutants.js"
import { mutants as regressions } from "./RegressionMutants.js"
import { mutants as rejoining } from "./RejoiningMutants.js"
import { mutants as replication } from "./ReplicationMutants.js"
import { mutants as restores } from "./RestoreMutants.js"
import { mutants as sharedLookups } from "./SharedLookupMutants.js"
import { mutants as slips } from "./SlipMutants.js"
import { mutants as slowWrites } from "./SlowWriteMutants.js"
import { mutants as snapshots } from "./SnapshotsMutants.js"
import { mutants as store } from "./StoreMutants.js"
import { mutants as tails } from "./TailMutants.js"
import { mutants as time } from "./TimeMutants.js"
import { mutants as transfers } from "./TransferMutants.js"
import { mutants as trials } from "./TrialMutants.js"
import { mutants as types } from "./TypesMutants.js"
import { mutants as urgency } from "./UrgencyMutants.js"
import { mutants as votes } from "./VotesMutants.js"
import { mutants as waiters } from "./WaiterMutants.js"
import { mutants as waste } from "./WasteMutants.js"

/** Sorted by id. */
export const mutants: ReadonlyArray<Mutant> = [
  ...votes,
  ...givingWay,
  ...slips,
  ...sharedLookups,
  ...replication,
  ...durability,
  ...reads,
  ...rejoining,
  ...restores,
  ...featureLevels,
  ...leases,
  ...readLeases,
  ...failovers,
  ...holders,
  ...clients,
  ...fleet,
  ...cheapReads,
  ...cheapHits,
  ...dryRuns,
  ...model,
  ...slowWrites,
  ...background,
  ...redis,
  ...heldWrites,
  ...connectDry,
  ...quorums,
  ...changes,
  ...checks,
  ...guards,
  ...membership,
  ...snapshots,
  ...store,
  ...tails,
  ...time,
  ...pauses,
  ...transfers,
  ...trials,
  ...types,
  ...databases,
  ...waiters,
  ...urgency,
  ...admission,
  ...ahead,
  ...catchUp,
  ...congestion,
  ...counters,
  ...waste,
  ...regressions
].sort((one, other) => (one.id < other.id ? -1 : 1))
