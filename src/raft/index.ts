/**
 * `raftcache/raft`: the consensus core on its own. It imports nothing from outside this folder, so
 * it runs in any JavaScript runtime.
 */
export * as Action from "./Action.ts"
export * as Configuration from "./Configuration.ts"
export * as Entry from "./Entry.ts"
export * as EntryId from "./EntryId.ts"
export * as Event from "./Event.ts"
export * as Log from "./Log.ts"
export * as Message from "./Message.ts"
export * as Raft from "./Raft.ts"
export * as Snapshot from "./snapshots/Snapshot.ts"
export * as State from "./State.ts"
