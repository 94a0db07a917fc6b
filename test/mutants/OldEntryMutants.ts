/**
 * Each of these edits removes a rule for old feature levels, so that the entries of an old log get
 * today's behaviour. The simulator logs no entries at such levels.
 */
import type { Mutant, NamedTest } from "./Mutant.js"

export const oldEntry = (name: string): NamedTest => ({
  file: "kv/OldEntries.test.ts",
  name: `in an old entry, ${name}`
})

/** Without `replace`, the edit puts 0 in the place of the level that `find` names. */
type Row = readonly [number: number, find: string, test: string, replace?: string]

const COMMAND = "a command is unknown below its level"

/** By file in src/kv. K45, K51, K66, K68, J22 and DR23 remove the other rules. */
const ROWS: Record<string, ReadonlyArray<Row>> = {
  "Entry": [
    [1, "? Levels.DATA_TYPES", "settings of scripts are unknown"],
    [2, ": Levels.SUBSCRIBER_COUNTS", "numbers of subscribers are unknown"],
    [3, "Levels.DATABASES", "an entry in another database is unknown"],
    [4, "< Levels.TRIALS", "Verdict is unknown"],
    [5, "Levels.CHECKS", "ResetTime is unknown"],
    [6, ">= Levels.TRIALS", "SCRIPT KILL is unknown"],
    [7, "Levels.CLIENTS", "OpenClient is unknown"],
    [8, "TakeLease: Levels.LEASES", "TakeLease is unknown"],
    [9, "RenewLeases: Levels.LEASES", "RenewLeases is unknown"],
    [10, "EndLeases: Levels.LEASES", "EndLeases is unknown"],
    [11, "Guarded: Levels.LEASES", "Guarded is unknown"],
    [12, "EndClaims: Levels.CLAIMS_END_BY_PREFIX", "EndClaims is unknown"],
    [13, "Fill: Levels.TAGS", "Fill is unknown"],
    [14, "Batch: Levels.BATCHES", "Batch is unknown"],
    [15, "YieldClaims: Levels.OVERLAPPING_CLAIMS", "YieldClaims is unknown"]
  ],
  "Request": [
    [16, "command?.featureLevel ?? 0", COMMAND, "0"],
    [17, "!fitsAt(featureLevel", "ZRANK has no option", "!fitsAt(Infinity"],
    [18, "Levels.EDITS_END_BY_NAME", "TTL does not end a series of edits"]
  ],
  "Transaction": [
    [
      19,
      ">= Levels.WHOLE_TRANSACTIONS",
      "a transaction keeps its other writes if a script is stopped"
    ]
  ],
  "commands/CommandCost": [[20, "Levels.COUNTED_DIGITS", "the digits of a sum have no cost"]],
  "commands/DataCommand": [[21, "command.optionsLevel ?? 0", "ZRANK has no option", "0"]],
  "commands/DatabaseCommands": [
    [22, "\"generic\",\n    featureLevel: Levels.DATABASES", COMMAND],
    [23, "{\n    featureLevel: Levels.DATABASES", COMMAND]
  ],
  "commands/EditSeries": [
    [24, "isLasting && ", "TTL ends a series of edits", ""],
    [25, "isLasting ?", "a value that equals the key ends a series of edits", "true ?"]
  ],
  "commands/EntryBudget": [
    [26, "Levels.WHOLE_TRANSACTIONS", "a script that fails for a limit keeps its writes"],
    [27, "|| this.#featureLevel < Levels.LIMITED_WRITES", "a transaction may have any cost"],
    [28, "Levels.LARGE_WRITES", "a large write is refused"],
    [29, "&& this.#featureLevel < Levels.LIMITED_WRITES", "a write may have any cost"]
  ],
  "commands/ExpiryCommands": [
    [30, "Levels.LASTING_EDITS", "an EXPIRE that changes nothing ends a series of edits"]
  ],
  "commands/Filling": [[31, "Levels.OVERLAPPING_CLAIMS", "a fill ends younger claims"]],
  "commands/Growth": [
    [
      32,
      "< Levels.MEASURED_RESULTS",
      "a write is refused for the size of the key that it replaces"
    ],
    [33, ">= Levels.MEASURED_RESULTS", "a result is refused for the size of its sources"]
  ],
  "commands/LargeWrites": [
    [34, "Levels.MEASURED_RESULTS", "a large write is refused if its sources do not fit again"]
  ],
  "commands/ScriptBudget": [[35, "< Levels.TRIALS", "a script has a limit of work by default"]],
  "commands/Selection": [
    [36, "Levels.DATABASES ?", "COPY knows only database 0"],
    [37, "Levels.DATABASES)", "SELECT in a transaction selects nothing"],
    [38, ": Levels.DATABASES", "a script cannot call SELECT"]
  ],
  "rdb/DumpCommand": [
    [39, "Levels.COMPRESSED_DUMPS", "DUMP does not compress"],
    [40, "Levels.ALL_COMMANDS", COMMAND]
  ],
  "rdb/RestoreCommand": [[41, "Levels.ALL_COMMANDS", COMMAND]],
  "scripts/Caller": [
    [42, "Levels.TRIALS", "a script's large write is refused"],
    [43, "command?.featureLevel ?? 0", "a script cannot call a later command", "0"],
    [
      44,
      "fitsAt(this.#context.featureLevel",
      "a script cannot give ZRANK an option",
      "fitsAt(Infinity"
    ]
  ],
  "scripts/Evaluation": [
    [45, "(featureLevel < Levels.TRIALS", "a script that cannot begin gets the old error"],
    [46, ">= Levels.TRIALS", "a script keeps its writes at the limit of work"],
    [47, "context.featureLevel < Levels.TRIALS", "a long script needs no verdict"],
    [48, "Levels.FUNCTIONS", "a script has no coroutines"]
  ],
  "scripts/FunctionCommands": [[49, "Levels.FUNCTIONS", COMMAND]],
  "scripts/NodeCommands": [[50, "Levels.SUBSCRIBER_COUNTS", "a script cannot call PING"]],
  "scripts/ScriptCommands": [
    [51, "Levels.DATA_TYPES", COMMAND],
    [52, "Levels.TRIALS", COMMAND]
  ],
  "scripts/Supervision": [[53, "Levels.CHECKS", "a kill that a client sends again ends a script"]],
  "scripts/Surcharges": [[54, "Levels.TRIALS", "a script's calls have no surcharge"]],
  "sort/SortCommand": [[55, "Levels.ALL_COMMANDS", COMMAND]],
  "store/EditedStrings": [
    [56, "Levels.LASTING_EDITS", "an edit that extends a string costs a whole copy"]
  ],
  "store/Reports": [[57, "Levels.TAGS", "the deletion of a tag is not noted"]],
  "store/Store": [
    [58, "< Levels.TAGS", "a claim cannot be filled with tags after the level is raised"]
  ],
  "store/TimeReset": [[59, "Levels.CHECKS", "the leader does not set the log's time back"]],
  "types/hash/Hash": [
    [60, "< Levels.LASTING_ORDER", "a hash that has shrunk forgets its order in a snapshot"],
    [61, ">= Levels.CORRECTED_REPLIES", "a script sees a small hash in the order of a scan"]
  ],
  "types/hash/commands/FieldAccessCommands": [[62, "Levels.DATA_TYPES", COMMAND]],
  "types/hash/commands/FieldExpiryCommands": [[63, ": Levels.FIELD_TTLS", COMMAND]],
  "types/hash/commands/HashReads": [
    [64, "Levels.DATA_TYPES", "HSCAN has no option NOVALUES"],
    [65, ">= Levels.CORRECTED_REPLIES", "HSCAN divides a small hash into pages"]
  ],
  "types/list/commands/ListCommands": [[66, "Levels.DATA_TYPES", COMMAND]],
  "types/set/commands/SetCommands": [[67, "Levels.DATA_TYPES", COMMAND]],
  "types/stream/Lag": [
    [68, "Levels.CORRECTED_REPLIES", "the lag of a group includes trimmed entries"]
  ],
  "types/stream/commands/ReadRequest": [
    [69, "Levels.NEWER_OPTIONS", "XREAD does not know the id +"]
  ],
  "types/stream/commands/StreamCommands": [[70, "Levels.DATA_TYPES", COMMAND]],
  "types/string/commands/BitCommands": [
    [71, "true, featureLevel: 4", COMMAND],
    [72, "FIELDS, featureLevel: 4", COMMAND],
    [73, "  featureLevel: 4", COMMAND],
    [74, "featureLevel: 2", COMMAND]
  ],
  "types/string/commands/HyperLogLogCommands": [[75, "Levels.ALL_COMMANDS", COMMAND]],
  "types/string/commands/RateLimitCommand": [[76, "FEATURE_LEVEL = 6", COMMAND]],
  "types/string/commands/StringSetCommands": [
    [77, "Levels.ALL_COMMANDS,\n      differs", COMMAND],
    [78, "Levels.ALL_COMMANDS,\n      tips", COMMAND]
  ],
  "types/zset/commands/GeoCommands": [[79, "Levels.ALL_COMMANDS", COMMAND]],
  "types/zset/commands/Intervals": [
    [80, "< Levels.CORRECTED_REPLIES", "a range by name has only members with the lowest score"]
  ],
  "types/zset/commands/MemberCommands": [[81, "Levels.NEWER_OPTIONS", "ZRANK has no option"]],
  "types/zset/commands/SortedSetCommands": [[82, "Levels.DATA_TYPES", COMMAND]]
}

export const mutants: ReadonlyArray<Mutant> = Object.entries(ROWS).flatMap(([file, rows]) =>
  rows.map(([number, find, name, replace = find.replace(/Levels\.\w+|\d+$/, "0")]) => ({
    id: `OE${String(number).padStart(2, "0")}`,
    title: `The rule that in an old entry ${name} is missing from ${file}.ts`,
    source: "analysis",
    file: `kv/${file}.ts`,
    find,
    replace,
    test: oldEntry(name)
  }))
)
