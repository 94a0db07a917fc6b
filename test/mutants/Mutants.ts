/**
 * All bugs that the simulator or a named test must find.
 */
import { mutants as admission } from "./AdmissionMutants.ts"
import { mutants as ahead } from "./AheadMutants.ts"
import { mutants as background } from "./BackgroundMutants.ts"
import { mutants as catchUp } from "./CatchUpMutants.ts"
import { mutants as changes } from "./ChangesMutants.ts"
import { mutants as cheapHits } from "./CheapHitMutants.ts"
import { mutants as cheapReads } from "./CheapReadMutants.ts"
import { mutants as checks } from "./CheckMutants.ts"
import { mutants as clients } from "./ClientsMutants.ts"
import { mutants as congestion } from "./CongestionMutants.ts"
import { mutants as connectDry } from "./ConnectDryMutants.ts"
import { mutants as counters } from "./CounterMutants.ts"
import { mutants as databases } from "./DatabaseMutants.ts"
import { mutants as dryRuns } from "./DryRunMutants.ts"
import { mutants as durability } from "./DurabilityMutants.ts"
import { mutants as failovers } from "./FailoverMutants.ts"
import { mutants as featureLevels } from "./FeatureLevelMutants.ts"
import { mutants as fleet } from "./FleetMutants.ts"
import { mutants as following } from "./FollowingMutants.ts"
import { mutants as givingWay } from "./GivingWayMutants.ts"
import { mutants as guards } from "./GuardMutants.ts"
import { mutants as heldWrites } from "./HeldWriteMutants.ts"
import { mutants as holders } from "./HolderMutants.ts"
import { mutants as leases } from "./LeaseMutants.ts"
import { mutants as membership } from "./MembershipMutants.ts"
import { mutants as model } from "./ModelMutants.ts"
import type { Mutant } from "./Mutant.ts"
import { mutants as pauses } from "./PauseMutants.ts"
import { mutants as quorums } from "./QuorumMutants.ts"
import { mutants as readLeases } from "./ReadLeaseMutants.ts"
import { mutants as reads } from "./ReadsMutants.ts"
import { mutants as redis } from "./RedisMutants.ts"
import { mutants as regressions } from "./RegressionMutants.ts"
import { mutants as rejoining } from "./RejoiningMutants.ts"
import { mutants as replication } from "./ReplicationMutants.ts"
import { mutants as restores } from "./RestoreMutants.ts"
import { mutants as sharedLookups } from "./SharedLookupMutants.ts"
import { mutants as slips } from "./SlipMutants.ts"
import { mutants as slowWrites } from "./SlowWriteMutants.ts"
import { mutants as snapshots } from "./SnapshotsMutants.ts"
import { mutants as store } from "./StoreMutants.ts"
import { mutants as tails } from "./TailMutants.ts"
import { mutants as time } from "./TimeMutants.ts"
import { mutants as transfers } from "./TransferMutants.ts"
import { mutants as trials } from "./TrialMutants.ts"
import { mutants as types } from "./TypesMutants.ts"
import { mutants as urgency } from "./UrgencyMutants.ts"
import { mutants as votes } from "./VotesMutants.ts"
import { mutants as waiters } from "./WaiterMutants.ts"
import { mutants as waste } from "./WasteMutants.ts"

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
  ...following,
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
