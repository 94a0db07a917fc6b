/** Dry runs that change a replica, reply otherwise than an entry, or take long (kv/DryRun.ts). */
import type { Mutant, NamedTest } from "./Mutant.js"

const AT_ONCE = { file: "kv/DryRun.test.ts", name: "at the time of the log" }
const AFTER_AN_HOUR = { file: "kv/DryRun.test.ts", name: "after an idle hour" }

const example = (name: string): NamedTest => ({ file: "kv/dry/GivingUp.test.ts", name })

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "DR01",
    title: "The guard lets a key be set or deleted",
    source: "analysis",
    file: "kv/store/Guard.ts",
    find: "save(): never {\n    return needsLog()",
    replace: "save(): void {",
    test: AT_ONCE
  },
  {
    id: "DR02",
    title: "The guard lets a string be edited in place",
    source: "analysis",
    file: "kv/store/Guard.ts",
    find: "saveBytes(): never {\n    return needsLog()",
    replace: "saveBytes(): void {",
    test: AT_ONCE
  },
  {
    id: "DR03",
    title: "The guard drops the report that ends a claim",
    source: "analysis",
    file: "kv/store/Guard.ts",
    find: "hold(): never {\n    return needsLog()",
    replace: "hold(): void {",
    test: example("is given up for DEL of a missing key, which must end its claim")
  },
  {
    id: "DR04",
    title: "A dry run tries a write on the collection itself",
    source: "analysis",
    file: "kv/store/Database.ts",
    find: "return type.toTry(value, needsLog)",
    replace: "return value",
    test: AT_ONCE
  },
  {
    id: "DR05",
    title: "A dry run counts an access although it is given up",
    source: "analysis",
    file: "kv/store/Database.ts",
    find: "if (guardOf(this.shared)?.counts.push(() => this.countAccess(record))) return",
    replace: "",
    test: AT_ONCE
  },
  {
    id: "DR06",
    title: "A dry run counts no hit and no miss",
    source: "analysis",
    file: "kv/store/Database.ts",
    find: "push(() => this.countLookup(key, isThere, notifies))",
    replace: "push(() => {})",
    test: AT_ONCE
  },
  {
    id: "DR07",
    title: "A read on a frozen view counts although its dry run is given up",
    source: "analysis",
    file: "kv/store/Store.ts",
    find: "guardOf(this)?.extendTo(frozen)",
    replace: "",
    test: example("counts nothing of a read on a frozen view if it is given up later")
  },
  {
    id: "DR08",
    title: "A node without listeners keeps an event from the other nodes",
    source: "analysis",
    file: "kv/store/Reports.ts",
    find: " && guardOf(this.#database.shared) === undefined",
    replace: "",
    test: example(
      "is given up for a write that only has events, although this node has no listener"
    )
  },
  {
    id: "DR09",
    title: "Any entry may run dry",
    source: "analysis",
    file: "kv/Entry.ts",
    find: "(command?._tag !== \"Call\" || isKill(",
    replace: "(command?._tag === \"Call\" && isKill(",
    test: example("is given up for an entry that is no single request")
  },
  {
    id: "DR10",
    title: "A command that is not listed runs dry",
    source: "analysis",
    file: "kv/commands/DryCommands.ts",
    find: "!isListed || bytes",
    replace: "bytes",
    test: example("is given up for each command that is neither listed nor a read")
  },
  {
    id: "DR11",
    title: "A script may call any command in a dry run",
    source: "analysis",
    file: "kv/scripts/Caller.ts",
    find: "DryCommands.admit(command, words, store, bytes)",
    replace: "",
    test: example(
      "is given up for a command that an old time could keep from writing, and for PUBLISH"
    )
  },
  {
    id: "DR12",
    title: "A costly command runs dry",
    source: "analysis",
    file: "kv/commands/DryCommands.ts",
    find: " || bytes > COST_LIMIT_BYTES",
    replace: "",
    test: example("a costly command is given up before it runs")
  },
  {
    id: "DR13",
    title: "A dry run shows a time although its node may not have the leader's",
    source: "analysis",
    file: "kv/commands/DryCommands.ts",
    find: "!guard.hasLeadersTime()",
    replace: "false",
    test: example("is given up for a command that shows a time, unless the node has the leader's")
  },
  {
    id: "DR14",
    title: "A dry run learns only from its commands that a key is overdue",
    source: "analysis",
    file: "kv/commands/DryCommands.ts",
    find: "if (command.group !== \"scripting\") OverdueKeys.meet(store, command, words)",
    replace: "",
    test: example("is given up if it meets an overdue key, but not beside one")
  },
  {
    id: "DR15",
    title: "XAUTOCLAIM finds nothing idle while the log's clock stands still",
    source: "analysis",
    file: "kv/types/stream/commands/ClaimCommands.ts",
    find: "search(found, request, store.readMillis)",
    replace: "search(found, request, store.timeMillis)",
    test: AFTER_AN_HOUR
  },
  {
    id: "DR16",
    title: "XPENDING shows idle times by the log's clock in a dry run",
    source: "analysis",
    file: "kv/types/stream/commands/PendingCommand.ts",
    find: "store.readMillis",
    replace: "store.timeMillis",
    test: AFTER_AN_HOUR
  },
  {
    id: "DR17",
    title: "A dry run may pause for much longer",
    source: "analysis",
    file: "kv/DryRun.ts",
    find: "PAUSES_LIMIT = 4",
    replace: "PAUSES_LIMIT = 400",
    test: example("an endless script is given up after a few hundred calls")
  },
  {
    id: "DR18",
    title: "A dry run that is given up at a pause leaves its views open",
    source: "analysis",
    file: "kv/DryRun.ts",
    find: "    steps.return()\n",
    replace: "",
    test: example("a script that is given up within a long read leaves no view open")
  },
  {
    id: "DR19",
    title: "A long request runs dry",
    source: "analysis",
    file: "kv/DryRun.ts",
    find: "command.length > COMMAND_LIMIT_BYTES",
    replace: "false",
    test: example("a long request is given up")
  },
  {
    id: "DR20",
    title: "A dry run may allocate any amount of memory",
    source: "analysis",
    file: "kv/scripts/Evaluation.ts",
    find: "meter.hasRoom = needsLog",
    replace: "meter.hasRoom = () => true",
    test: example("a script is given up before it allocates 1 MiB")
  },
  {
    id: "DR21",
    title: "A dry run at the limit of work replies nothing",
    source: "analysis",
    file: "kv/scripts/Evaluation.ts",
    find: "(yield* once()) ?? needsLog()",
    replace: "yield* once()",
    test: example("a script that reaches the limit of work is given up, and gets no error")
  },
  {
    id: "DR22",
    title: "A full store has dry runs",
    source: "analysis",
    file: "kv/DryRun.ts",
    find: "store.isFull || ",
    replace: "",
    test: example("is given up if the store is full")
  },
  {
    id: "DR23",
    title: "A dry run ignores a new feature level",
    source: "analysis",
    file: "kv/DryRun.ts",
    find: " || store.featureLevel !== featureLevel",
    replace: "",
    test: example("is given up if the store has not reached the feature level of the next entry")
  },
  {
    id: "DR24",
    title: "A dry run reads an entry that is partly applied",
    source: "analysis",
    file: "kv/DryRun.ts",
    find: "store.isChanging || ",
    replace: "",
    test: example("is given up while an entry is partly applied")
  },
  {
    id: "DR25",
    title: "A dry run leaves its reads for the tracking of the last entry",
    source: "analysis",
    file: "kv/DryRun.ts",
    find: "    store.scriptReads = scriptReads\n",
    replace: "",
    test: AT_ONCE
  },
  {
    id: "DR26",
    title: "EVALSHA changes the order of the scripts in a dry run",
    source: "analysis",
    file: "kv/scripts/Evaluation.ts",
    find: "isDry ? scripts.peek(named) : scripts.use(named)",
    replace: "scripts.use(named)",
    test: AT_ONCE
  },
  {
    id: "DR27",
    title: "EVAL changes the order of the scripts in a dry run",
    source: "analysis",
    file: "kv/scripts/Evaluation.ts",
    find: "!isSha && !isDry",
    replace: "!isSha",
    test: AT_ONCE
  },
  {
    id: "DR28",
    title: "An unknown script runs dry, so no other node learns it",
    source: "analysis",
    file: "kv/scripts/Evaluation.ts",
    find: "(isSha ? text : scripts.peek(sha))",
    replace: "text",
    test: example("gets an unknown script through the log, which also replies NOSCRIPT")
  },
  {
    id: "DR29",
    title: "A script that only runs dry is pushed out by many new ones",
    source: "analysis",
    file: "kv/store/ScriptTable.ts",
    find: "2 * count <= this.#recentLimit",
    replace: "count <= this.#recentLimit",
    test: example("keeps a script in use for at least half as many new scripts as an entry does")
  },
  {
    id: "DR30",
    title: "A script that only runs dry is pushed out by long new ones",
    source: "analysis",
    file: "kv/store/ScriptTable.ts",
    find: "2 * bytes <= LIMIT_BYTES",
    replace: "bytes <= LIMIT_BYTES",
    test: example("keeps a script in use for at least half as many new bytes as an entry does")
  },
  {
    id: "DR31",
    title: "A dry run passes a lower maxmemory that is not in the log yet",
    source: "the first version of dry runs",
    file: "kv/DryRun.ts",
    find: " || Eviction.isOverLimit(store)",
    replace: "",
    test: example("is given up if the store exceeds a new maxmemory that is not in the log yet")
  },
  {
    id: "DR32",
    title: "A script that may write makes a random choice in a dry run",
    source: "0.11.0",
    file: "kv/store/Guard.ts",
    find: "!isReadOnly || ",
    replace: "",
    test: example("a random choice ends the dry run of a script that may write")
  },
  {
    id: "DR33",
    title: "A read-only script draws again after each choice that needs an entry",
    source: "0.11.0",
    file: "kv/store/Guard.ts",
    find: "this.#redrawn.has(script) || ",
    replace: "",
    test: example("a random choice is made in the log once a run has been given up after one")
  },
  {
    id: "DR34",
    title: "A dry run copies the table of a large hash",
    source: "0.11.0",
    file: "kv/types/hash/Hashes.ts",
    find: "hash.guarded(giveUp)",
    replace: "hash.copy()",
    test: example("a dry run copies no collection, and leaves none for the next write to copy")
  },
  {
    id: "DR35",
    title: "A failed SET NX does not count as a use of its key",
    source: "0.11.0",
    file: "kv/types/string/commands/StringSetCommands.ts",
    find: "if (!holds && record !== undefined) store.countAccess(record)",
    replace: "",
    test: { file: "kv/store/Accesses.test.ts", name: "set s w nx uses the keys 's'" }
  }
]
