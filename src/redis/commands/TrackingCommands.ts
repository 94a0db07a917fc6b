/**
 * The subcommands of CLIENT for client-side caching (Tracking.ts): a client chooses which changes
 * it is notified of, and reads these settings. Arguments, options, replies and errors are those of
 * Redis 7.0.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as Key from "../../contract/Key.ts"
import type { Mode } from "../state/ClientCaching.ts"
import type { Client, Local, Run, Server, Words } from "./Command.ts"
import { entriesOf, matches, NOT_AN_INTEGER, quotable, SYNTAX_ERROR } from "./Command.ts"

const SECOND_REDIRECT = "ERR A client can only redirect to a single other client"
const NO_SUCH_REDIRECT = "ERR The client ID you want redirect to does not exist"
const PREFIX_ALONE = "ERR PREFIX option requires BCAST mode to be enabled"
const cannotSwitch = (mode: string): string =>
  `ERR You can't switch ${mode} before disabling tracking for this client, and then re-enabling ` +
  "it with a different mode."
const OTHER_BROADCAST = cannotSwitch("BCAST mode on/off")
const OTHER_READS = cannotSwitch("OPTIN/OPTOUT mode")
const BROADCAST_READS = "ERR OPTIN and OPTOUT are not compatible with BCAST"
const CONTRADICTORY = "ERR You can't specify both OPTIN mode and OPTOUT mode"
const NOT_TRACKING = "ERR CLIENT CACHING can be called only when the client is in tracking " +
  "mode with OPTIN or OPTOUT mode enabled"
const ONLY_OPTIN = "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode."
const ONLY_OPTOUT = "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode."

const FLAGS = ["bcast", "optin", "optout", "noloop"] as const

interface Options {
  readonly flags: ReadonlySet<typeof FLAGS[number]>
  readonly redirect: Client | undefined
  readonly prefixes: ReadonlyArray<Uint8Array>
}

const findClient = (word: Uint8Array, { connections }: Server): Client | string => {
  const id = Integer.parse(word)
  if (id === undefined) return NOT_AN_INTEGER
  for (const { client } of connections) if (client.id === id) return client
  return NO_SUCH_REDIRECT
}

/** Parses the options after ON or OFF, or returns the error to reply. */
const readOptions = (words: Words, server: Server): Options | string => {
  const flags = new Set<typeof FLAGS[number]>()
  const prefixes: Array<Uint8Array> = []
  let redirect: Client | undefined
  for (let at = 3; at < words.length; at++) {
    const word = words[at]!
    const flag = FLAGS.find((each) => matches(word, each))
    if (flag !== undefined) {
      flags.add(flag)
    } else if (matches(word, "redirect") && at + 1 < words.length) {
      if (redirect !== undefined) return SECOND_REDIRECT
      const found = findClient(words[++at]!, server)
      if (typeof found === "string") return found
      redirect = found
    } else if (matches(word, "prefix") && at + 1 < words.length) {
      prefixes.push(words[++at]!)
    } else {
      return SYNTAX_ERROR
    }
  }
  return { flags, redirect, prefixes }
}

const overlap = (one: Key.Key, other: Key.Key): boolean =>
  one.startsWith(other) || other.startsWith(one)

/**
 * Maximum number of prefixes of one client. There is a limit because each key that the client reads
 * is compared with all of them (`ClientCaching.mayCache`).
 */
export const PREFIXES_LIMIT = 1_000

const TOO_MANY_PREFIXES = `ERR a client may track ${PREFIXES_LIMIT} prefixes at most`

/** Returns the error to reply if these prefixes cannot be added to the existing ones. */
const overlapOf = (
  prefixes: ReadonlyArray<Uint8Array>,
  existingPrefixes: ReadonlySet<Key.Key>
): string | undefined => {
  if (prefixes.length + existingPrefixes.size > PREFIXES_LIMIT) return TOO_MANY_PREFIXES
  const sorted = [...existingPrefixes].sort()
  const shown = (bytes: Uint8Array) => quotable(bytes, bytes.length)
  const keys = prefixes.map(Key.fromBytes)
  for (const [at, key] of keys.entries()) {
    const error = (other: Key.Key, which: string) =>
      `ERR Prefix '${shown(prefixes[at]!)}' overlaps with ${which} prefix ` +
      `'${shown(Key.toBytes(other))}'. Prefixes for a single client must not overlap.`
    const existing = sorted.find((other) => overlap(key, other))
    if (existing !== undefined) return error(existing, "an existing")
    const provided = keys.slice(at + 1).find((other) => overlap(key, other))
    if (provided !== undefined) return error(provided, "another provided")
  }
  return undefined
}

/** Returns the new tracking mode, or the error to reply. */
const modeOf = (
  { flags, prefixes, redirect }: Options,
  current: Mode | undefined
): Mode | string => {
  const isBroadcast = flags.has("bcast")
  if (!isBroadcast && prefixes.length > 0) return PREFIX_ALONE
  if (current !== undefined && isBroadcast !== (current.prefixes !== undefined)) {
    return OTHER_BROADCAST
  }
  if (isBroadcast && (flags.has("optin") || flags.has("optout"))) return BROADCAST_READS
  if (flags.has("optin") && flags.has("optout")) return CONTRADICTORY
  const reads = flags.has("optin") ? "optin" : flags.has("optout") ? "optout" : "all"
  const currentReads = current?.reads ?? "all"
  if (reads !== "all" && currentReads !== "all" && reads !== currentReads) return OTHER_READS
  const isNoLoop = flags.has("noloop")
  if (!isBroadcast) return { redirect, prefixes: undefined, reads, isNoLoop }
  const error = overlapOf(prefixes, current?.prefixes ?? new Set())
  if (error !== undefined) return error
  const wanted = prefixes.length > 0 ? prefixes : [new Uint8Array(0)]
  return { redirect, prefixes: new Set(wanted.map(Key.fromBytes)), reads, isNoLoop }
}

const tracking: Run = (words, out, client, server) => {
  const options = readOptions(words, server)
  if (typeof options === "string") return out.error(options)
  if (matches(words[2]!, "on")) {
    const mode = modeOf(options, client.caching?.mode)
    if (typeof mode === "string") return out.error(mode)
    server.tracking.start(client, mode)
  } else if (matches(words[2]!, "off")) {
    server.tracking.stop(client)
  } else {
    return out.error(SYNTAX_ERROR)
  }
  out.simple("OK")
}

const cachingCommand: Run = (words, out, { caching }) => {
  if (caching?.mode === undefined) return out.error(NOT_TRACKING)
  const { reads } = caching.mode
  if (matches(words[2]!, "yes")) {
    if (reads !== "optin") return out.error(ONLY_OPTIN)
  } else if (matches(words[2]!, "no")) {
    if (reads !== "optout") return out.error(ONLY_OPTOUT)
  } else {
    return out.error(SYNTAX_ERROR)
  }
  caching.isCachingSet = true
  out.simple("OK")
}

/**
 * The id of the client that receives the notifications instead (REDIRECT); 0 if there is none, and
 * -1 if tracking is off.
 */
export const redirectOf = ({ caching }: Client): number =>
  caching?.mode === undefined ? -1 : caching.mode.redirect?.id ?? 0

const flagsOf = ({ caching }: Client): ReadonlyArray<string> => {
  if (caching?.mode === undefined) return ["off"]
  const { isNoLoop, prefixes, reads } = caching.mode
  return [
    "on",
    ...prefixes === undefined ? [] : ["bcast"],
    ...reads === "all" ? [] : [reads],
    ...reads !== "all" && caching.isCachingSet
      ? [reads === "optin" ? "caching-yes" : "caching-no"]
      : [],
    ...isNoLoop ? ["noloop"] : [],
    ...caching.isBroken ? ["broken_redirect"] : []
  ]
}

const trackingInfo: Run = (_words, out, client) => {
  const flags = flagsOf(client)
  const prefixes = [...client.caching?.mode?.prefixes ?? []].sort()
  out.map(3)
  out.text("flags")
  out.set(flags.length)
  for (const flag of flags) out.text(flag)
  out.text("redirect")
  out.integer(redirectOf(client))
  out.text("prefixes")
  out.array(prefixes.length)
  for (const prefix of prefixes) out.text(prefix)
}

const { local } = entriesOf({
  group: "connection",
  flags: ["noscript", "loading", "stale"]
})

const OPTIONS = "[REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] [BCAST] [OPTIN] " +
  "[OPTOUT] [NOLOOP]"

export const subcommands: ReadonlyArray<Local> = [
  local(
    "client|caching",
    "<YES | NO>",
    3,
    "6.0.0",
    cachingCommand,
    "Sets whether the keys of the next command are tracked, in the mode OPTIN or OPTOUT."
  ),
  local(
    "client|getredir",
    "",
    2,
    "6.0.0",
    (_words, out, client) => out.integer(redirectOf(client)),
    "Returns the client that receives invalidations: 0 for this one, -1 if tracking is off."
  ),
  local(
    "client|tracking",
    `<ON | OFF> ${OPTIONS}`,
    -3,
    "6.0.0",
    tracking,
    "Turns tracking on or off. With it, the client is notified when keys that it has read change.",
    { isBarrier: true }
  ),
  local(
    "client|trackinginfo",
    "",
    2,
    "6.2.0",
    trackingInfo,
    "Returns the tracking options of the connection."
  )
]
