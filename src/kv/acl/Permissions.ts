/**
 * What a user may do: the commands, keys and channels that its rules permit (redis/acl/Rules.ts).
 * Every connection refers to the permissions of its user. All users without restrictions share
 * `ALL`, so that one comparison tells that a request needs no check.
 */
import { PatternList } from "./PatternList.ts"

/**
 * What a command does with a key, or what a key pattern permits. `"none"` is for commands such as
 * EXISTS, which neither return nor change the value: as in Redis, any pattern permits them.
 */
export type Access = "none" | "read" | "write" | "both"

export type Granted = Exclude<Access, "none">

export interface Rights {
  /** The names of the permitted commands and subcommands. */
  readonly commands: Pick<ReadonlySet<string>, "has">
  /** The patterns that permit each kind of access. */
  readonly keys: Readonly<Record<Access, PatternList>>
  /** The keys that the user may learn of, as by SCAN or a notification; undefined for all. */
  readonly visibleKeys: PatternList | undefined
  readonly channels: PatternList
}

export interface Permissions extends Rights {
  /** The rules as ACL GETUSER shows them. */
  readonly shown: Readonly<Record<"commands" | "keys" | "channels", string>>
}

const EVERYTHING = new PatternList(["*"])
const NOTHING = new PatternList([])

export const ALL: Permissions = {
  commands: { has: () => true },
  keys: { none: EVERYTHING, read: EVERYTHING, write: EVERYTHING, both: EVERYTHING },
  visibleKeys: undefined,
  channels: EVERYTHING,
  shown: { commands: "+@all", keys: "~*", channels: "&*" }
}

/** The permissions of a client that has not authenticated. */
export const NONE: Permissions = {
  commands: new Set(),
  keys: { none: NOTHING, read: NOTHING, write: NOTHING, both: NOTHING },
  visibleKeys: NOTHING,
  channels: NOTHING,
  shown: { commands: "-@all", keys: "", channels: "" }
}

/** The rights that follow from key patterns, each with the access that it grants. */
export const ofKeys = (
  patterns: ReadonlyArray<readonly [pattern: string, access: Granted]>
): Pick<Rights, "keys" | "visibleKeys"> => {
  const permitting = (needed: Access) =>
    new PatternList(
      patterns.filter(([, access]) => needed === "none" || access === needed || access === "both")
        .map(([pattern]) => pattern)
    )
  const visible = permitting("none")
  return {
    keys: {
      none: visible,
      read: permitting("read"),
      write: permitting("write"),
      both: permitting("both")
    },
    visibleKeys: visible.matchesAll ? undefined : visible
  }
}

export const showsKey = ({ visibleKeys }: Rights, key: string): boolean =>
  visibleKeys === undefined || visibleKeys.isMatch(key)

/** What the rules of a user say. */
export interface Grant {
  /** Whether the user may log in. */
  readonly isOn: boolean
  readonly permissions: Permissions
}

/** For a user without rules. */
export const UNRESTRICTED: Grant = { isOn: true, permissions: ALL }
