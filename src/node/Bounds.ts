/**
 * The bounds and periods of a node that no user can set. The simulator lowers them, so that its
 * short runs reach them. Each default is a constant of the file that is named here.
 */
export interface Bounds {
  /** requests/Writes.ts */
  readonly pendingWrites?: number
  readonly batchBytes?: number
  /** base/Admission.ts */
  readonly firstWindowBytes?: number
  /** requests/Reads.ts */
  readonly pendingReads?: number
  readonly askedRefs?: number
  /** requests/UnappliedKeys.ts */
  readonly examinedEntries?: number
  readonly rememberedKeys?: number
  /** SnapshotHold.ts */
  readonly holdMillis?: number
}
