/**
 * Decides whether permissions allow a request, as Redis 7.0 does: first the command, then its keys,
 * then its channels. The keys, and whether they are read or written, follow from the description of
 * the command. The tables in this file have what a description does not say.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Words } from "../../contract/Command.ts"
import { indexesOf, namesKeys, patternIn } from "../../contract/KeyPositions.ts"
import type { Description } from "../commands/Description.ts"
import type { PatternList } from "./PatternList.ts"
import type { Access, Rights } from "./Permissions.ts"

/**
 * Maximum number of comparisons with patterns for all names of one request, so that the check does
 * not block other clients. A pattern such as `app:*` takes one comparison for each name.
 */
export const STEPS_LIMIT = 5_000_000

export type Denial =
  | { readonly _tag: "Command"; readonly command: string }
  | { readonly _tag: "Key" | "Channel"; readonly name: Uint8Array }
  | { readonly _tag: "TooLong" }

/** Receives the number of comparisons for each name. */
type Compared = (steps: number) => void

/** For each command that names channels, how many arguments are channels. */
const CHANNELS: ReadonlyMap<string, number> = new Map([
  ["publish", 1],
  ["spublish", 1],
  ["subscribe", Infinity],
  ["ssubscribe", Infinity]
])

/** `flags` are those of a key specification, such as "RW access update". */
const accessOf = (flags: string): Access => {
  const writes = /insert|update|delete/.test(flags)
  if (flags.includes("access")) return writes ? "both" : "read"
  return writes ? "write" : "none"
}

const textOf = (word: Uint8Array): string => Latin1.decode(word, 0, word.length)

export const denialOfNames = (
  _tag: "Key" | "Channel",
  names: Words,
  patternsAt: (at: number) => PatternList,
  compared?: Compared
): Denial | undefined => {
  let steps = 0
  for (let at = 0; at < names.length; at++) {
    const patterns = patternsAt(at)
    if (patterns.matchesAll) continue
    const isMatch = patterns.isMatch(textOf(names[at]!))
    compared?.(patterns.steps)
    if (!isMatch) return { _tag, name: names[at]! }
    steps += patterns.steps
    if (steps > STEPS_LIMIT) return { _tag: "TooLong" }
  }
  return undefined
}

const denialOfKeys = (
  { keys }: Rights,
  command: Description,
  words: Words,
  compared?: Compared
) => {
  const { access = "RW access update", accessIn } = command
  if (keys.both.matchesAll || access === "not_key" || !namesKeys(command)) return undefined
  const [ofFirst, ofOthers] = typeof access === "string" ? [access, access] : access
  const first = keys[accessOf(accessIn?.(words) ?? ofFirst)]
  const names = indexesOf(command, words).map((at) => words[at]!)
  const others = names.length > 1 ? keys[accessOf(ofOthers)] : first
  return denialOfNames("Key", names, (at) => at === 0 ? first : others, compared)
}

/** A pattern of SORT can refer to any key, depending on the elements. */
const denialOfPatterns = ({ keys }: Rights, command: Description, words: Words) => {
  const name = keys.read.matchesAll ? undefined : patternIn(command, words)
  return name && { _tag: "Key", name } as const
}

const denialOfChannels = (
  { channels }: Rights,
  command: Description,
  words: Words,
  compared?: Compared
) => {
  if (command.name === "psubscribe") {
    const name = words.find((word, at) => at > 0 && !channels.covers(textOf(word)))
    return name && { _tag: "Channel", name } as const
  }
  const count = CHANNELS.get(command.name)
  if (count === undefined) return undefined
  return denialOfNames("Channel", words.slice(1, 1 + count), () => channels, compared)
}

/** Returns why the request is not permitted, or undefined if it is. */
export const denialOf = (
  rights: Rights,
  command: Description,
  words: Words,
  compared?: Compared
): Denial | undefined =>
  rights.commands.has(command.name) || command.flags.includes("no_auth")
    ? denialOfKeys(rights, command, words, compared) ?? denialOfPatterns(rights, command, words) ??
      denialOfChannels(rights, command, words, compared)
    : { _tag: "Command", command: command.name }

/** The commands that show only the keys that the user's patterns match, and can enter the log. */
const LISTS_KEYS: ReadonlySet<string> = new Set(["keys", "scan", "randomkey"])

/** The log does not know users, so it would answer a command such as SCAN with the keys of all. */
export const wouldListHiddenKeys = ({ visibleKeys }: Rights, { name }: Description): boolean =>
  visibleKeys !== undefined && LISTS_KEYS.has(name)

/**
 * Describes a denial in the words of Redis 7.0, after "this user". Only ACL DRYRUN names the key or
 * channel there.
 */
export const describe = (denial: Denial, isNamed: boolean): string => {
  switch (denial._tag) {
    case "Command":
      return `has no permissions to run the '${denial.command}' command`
    case "TooLong":
      return "has patterns that take too long to compare with these arguments. Send fewer at once"
    case "Key":
    case "Channel": {
      const kind = denial._tag.toLowerCase()
      return isNamed
        ? `has no permissions to access the '${textOf(denial.name)}' ${kind}`
        : `has no permissions to access one of the ${kind}s used as arguments`
    }
  }
}
