/**
 * Reads the users of a server from the users file and the password of "default". Each line of the
 * file has a name, the hash that `raftcache hash-password` prints, and any rules (Rules.ts). Empty
 * lines, and lines that begin with "#", are ignored. One wrong line makes the whole file invalid.
 */
import { Effect, Semaphore } from "effect"
import type { Grant } from "../../kv/acl/Permissions.ts"
import * as InputFile from "../../live/InputFile.ts"
import * as PasswordHash from "../state/PasswordHash.ts"
import * as Users from "../state/Users.ts"
import * as Rules from "./Rules.ts"

export interface Sources {
  readonly usersFile?: string | undefined
  /** The password of "default". It replaces the hash in the file, but the rules there apply. */
  readonly password?: string | undefined
}

type Listing = Grant & { readonly hash: PasswordHash.PasswordHash }

type Listed = Map<string, Listing>

const NAME = /^[!-~]{1,64}$/

const FILE_LIMIT_BYTES = 64 * 1024 * 1024

const QUOTES = "has quotes, which are a part of the name or of the rule. Remove them"

/** Lines that load, but hardly do what they were meant to. */
const DOUBTS: ReadonlyArray<readonly [line: RegExp, doubt: string]> = [
  [/^["'`]|\s[^\s"']*[~&]\S*["'](\s|$)/, QUOTES],
  [/^\S+[:,;]\s/, "has a colon, a comma or a semicolon after the name, which is a part of it"],
  [
    /\s[~%&]\S*[,;]([~%&]|\s|$)|\s[~%&]\S*\*[,;]/,
    "has a comma or a semicolon, which is a part of the pattern. Separate rules by spaces only"
  ]
]

/** Such a line restricts another user, and leaves "default" with all permissions. */
const MISSPELLED_DEFAULT = /^(?!default$)\W*default\W*$/

/** Lines that do not load, and their probable causes. */
const CAUSES: ReadonlyArray<readonly [line: RegExp, cause: string]> = [
  [/^user\s/i, `It looks like a user of Redis. Remove "user", and replace its passwords by a hash`],
  [/["'\u2018-\u201d]/, "It has quotes. Remove them"],
  [/\S[,;](\s+|$)|,[+~&-]/, "It has a comma or a semicolon. Separate its parts by spaces only"],
  [/^(\/\/|;|--)/, `A comment begins with "#"`],
  [/^\S+[:=]\$scrypt/, "Put a space between the two"],
  [/^\S+\s+=\d+,r=/, `A shell has replaced the parts of the hash that begin with "$". Quote it`]
]

const userOf = (line: string, listed: Listed): readonly [string, Listing] | string => {
  const [name = "", written = "", ...words] = line.split(/\s+/)
  const hash = PasswordHash.parse(written)
  if (!NAME.test(name) || hash === undefined) {
    return ` is not a name followed by a hash from "raftcache hash-password"`
  }
  if (listed.has(name)) return `: the user ${name} is listed twice`
  const grant = Rules.parse(words)
  return typeof grant === "string" ? `: ${grant}` : [name, { ...grant, hash }]
}

/** Returns the users by name, or a message that says which line is wrong. */
export const parse = (text: string, warn: (doubt: string) => void = () => {}): Listed | string => {
  const listed: Listed = new Map()
  for (const [at, line] of text.split(/\r\n?|\n/).map((each) => each.trim()).entries()) {
    if (line === "" || line.startsWith("#")) continue
    const user = userOf(line, listed)
    const [, hint] = (typeof user === "string" ? CAUSES : DOUBTS)
      .find(([pattern]) => pattern.test(line)) ?? []
    if (typeof user === "string") return `line ${at + 1}${user}${hint ? `. ${hint}` : ""}`
    if (hint !== undefined && MISSPELLED_DEFAULT.test(user[0])) {
      return `line ${at + 1} ${hint}. Write the name as default, or its rules do not apply`
    }
    if (hint !== undefined) warn(`line ${at + 1} ${hint}`)
    listed.set(...user)
  }
  return listed
}

const usersOf = (
  listed: Listed,
  ofDefault: PasswordHash.PasswordHash | undefined
): Effect.Effect<Users.Users> => {
  const hashes = new Map([...listed].map(([name, { hash }]) => [name, hash]))
  if (ofDefault !== undefined) hashes.set(Users.DEFAULT_USER, ofDefault)
  return Effect.map(Users.make(hashes), (users) => ({ ...users, grants: listed }))
}

const readFile = (
  file: string,
  ofDefault: PasswordHash.PasswordHash | undefined
): Effect.Effect<Users.Users, string> =>
  Effect.gen(function*() {
    const text = yield* Effect.tryPromise({
      try: () => InputFile.readText(file, FILE_LIMIT_BYTES),
      catch: (cause) => `cannot read ${file}: ${(cause as Error).message}`
    })
    const warnings: Array<string> = []
    const listed = parse(text, (doubt) => warnings.push(`${file}: ${doubt}`))
    if (typeof listed === "string") return yield* Effect.fail(`${file}: ${listed}`)
    if (listed.size === 0 && ofDefault === undefined) {
      return yield* Effect.fail(
        `${file} lists no users, so clients would need no password. Add a user, or start the ` +
          "node without the file"
      )
    }
    if (listed.size === 0) warnings.push(`${file} lists no users: only "default" has a password`)
    return { ...yield* usersOf(listed, ofDefault), warnings }
  })

/** Fails with a message that says what is wrong with the file. */
export const read = ({ password, usersFile }: Sources): Effect.Effect<Users.Users, string> =>
  Effect.gen(function*() {
    const ofDefault = password === undefined
      ? undefined
      : yield* PasswordHash.make(new TextEncoder().encode(password))
    if (usersFile === undefined) return yield* usersOf(new Map(), ofDefault)
    // One at a time, so that an older state of the file cannot replace a newer one.
    const oneAtATime = (yield* Semaphore.make(1)).withPermits(1)
    const reload: Effect.Effect<Users.Users, string> = readFile(usersFile, ofDefault).pipe(
      Effect.map((users) => ({ ...users, reload })),
      oneAtATime
    )
    return yield* reload
  })
