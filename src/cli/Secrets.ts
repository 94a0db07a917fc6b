/**
 * Reads passwords and the cluster's secret from files and environment variables, because other
 * users of the machine can see the arguments of a process. `--requirepass-file` (or
 * `RAFTCACHE_REQUIREPASS`) contains the password of the user "default" in plain text, as
 * orchestrators mount secrets. `--users` contains a line for each user (redis/acl/UsersFile.ts).
 * `--password-file` (or `RAFTCACHE_PASSWORD`) contains the password with which this process logs in
 * to another node.
 */
import { Effect, Result } from "effect"
import { isDeepStrictEqual } from "node:util"
import * as InputFile from "../live/InputFile.ts"
import * as TypedText from "../live/options/TypedText.ts"
import type { Credentials } from "../live/RedisClient.ts"
import { codeOf } from "../live/SystemError.ts"
import * as ClusterSecret from "../live/tcp/ClusterSecret.ts"
import type { RedisUrl } from "../live/tls/RedisUrl.ts"
import * as PasswordHash from "../redis/state/PasswordHash.ts"
import * as Users from "../redis/state/Users.ts"
import type * as CommandFlags from "./CommandFlags.ts"
import * as Flags from "./Flags.ts"

type Options = Pick<
  Flags.Values<typeof CommandFlags.operate>,
  "password" | "passwordFile" | "requirepass" | "requirepassFile" | "user"
>

const usage = (message: string) => new Flags.UsageError({ message })

/** Far more than any password or secret has. */
const FILE_LIMIT_BYTES = 1024 * 1024

/** The error does not name the file, because the secret itself may have been given in its place. */
const read = (flag: string, file: string): Effect.Effect<string, Flags.UsageError> =>
  Effect.tryPromise({
    try: () => InputFile.readText(file, FILE_LIMIT_BYTES),
    catch: (cause) =>
      usage(
        codeOf(cause) === undefined
          ? `${flag}: the file cannot be read, because ${(cause as Error).message}`
          : `${flag}: the file cannot be read (${codeOf(cause)}). Check its name, and that this ` +
            "user may read it"
      )
  })

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

/** Texts whose first line was not written as a password, and what to say about the file. */
const WRONG_FILES: ReadonlyArray<readonly [pattern: RegExp, mistake: string]> = [
  [/^.*\$scrypt\$/, "has a hash, which belongs into the file of --users"],
  [/^\s*#(\s|#*(\r?\n|$))/, "begins with a comment"],
  [/^\s*(requirepass|masterauth|user)[ \t]/i, "looks like a configuration of Redis"],
  [
    /^(export )?(\w*pass(word)?[ \t]*(=[^=\r\n]|:[ \t])|\w*(_pass|password)=)/i,
    "looks like a setting, with a name and a value"
  ],
  [/^-----BEGIN |^\{\s*"/, "looks like a key, a certificate or JSON"],
  [/\n\s*\S/, "has several lines"]
]

const ONLY_PASSWORD = "Use a file that contains only the password"

/**
 * Returns the first line of a file, without its line break. A wrong file fails if its password
 * `protects` a node, because others know such lines. A login only warns, because the other node
 * may have that very password. No message quotes the text.
 */
export const passwordIn = (
  text: string,
  origin: string,
  protects: boolean
): Effect.Effect<string, Flags.UsageError> =>
  Effect.gen(function*() {
    const [password = ""] = text.split(/\r?\n/, 1)
    if (password === "") {
      return yield* usage(`${origin} has an empty first line, which must be the password`)
    }
    const [, mistake] = WRONG_FILES.find(([pattern]) => pattern.test(text)) ?? []
    if (protects && mistake !== undefined) {
      return yield* usage(
        `${origin} ${mistake}, so its first line is not taken as the password. ${ONLY_PASSWORD}`
      )
    }
    const placeholder = protects ? TypedText.placeholderIn(password) : undefined
    if (placeholder !== undefined) return yield* usage(`${origin}: ${placeholder}`)
    const doubt = mistake ?? TypedText.doubtAbout(password)
    if (doubt !== undefined) {
      yield* Effect.logWarning(
        `${origin} ${doubt}. Its whole first line is the password, exactly as it stands. ` +
          ONLY_PASSWORD
      )
    }
    return password
  })

/** Fails if the variable of the secret `name` differs from its file. */
const checkVariable = <A>(
  name: string,
  inVariable: A | undefined,
  inFile: A
): Effect.Effect<void, Flags.UsageError> =>
  inVariable === undefined || isDeepStrictEqual(inVariable, inFile)
    ? Effect.void
    : usage(`${Flags.toVariable(name)} differs from the file of --${name}-file. Set only one`)

const passwordOf = (
  name: string,
  file: string | undefined,
  otherwise: string | undefined,
  protects = false
): Effect.Effect<string | undefined, Flags.UsageError> =>
  file === undefined ? Effect.succeed(otherwise) : read(`--${name}-file`, file).pipe(
    Effect.flatMap((text) => passwordIn(text, `--${name}-file: ${file}`, protects)),
    Effect.tap((password) => checkVariable(name, otherwise, password))
  )

/** The users who can log in to this node. If there are none, clients need no password. */
export const users = (
  options: Flags.Values<typeof CommandFlags.ofProcess>
): Effect.Effect<Users.Users, Flags.UsageError> =>
  Effect.gen(function*() {
    const { requirepass, requirepassFile, users: usersFile } = options
    const password = yield* passwordOf("requirepass", requirepassFile, requirepass, true)
    // The rules of users need all commands, which the other functions of this file do not.
    const UsersFile = yield* Effect.promise(() => import("../redis/acl/UsersFile.ts"))
    const found = yield* Effect.mapError(
      UsersFile.read({ usersFile, password }),
      (why) => usage(`--users: ${why}`)
    )
    for (const warning of found.warnings ?? []) yield* Effect.logWarning(`--users: ${warning}`)
    return found
  })

/**
 * The credentials for requests to another node: `--user` with `--password-file`. Without that
 * password, logs in as "default" with `--requirepass-file`. All nodes have the same password for
 * "default". A login on the command line replaces the variables, which may be for another command.
 */
export const credentials = (
  options: Options,
  given: Flags.Given,
  urls: ReadonlyArray<RedisUrl>
): Effect.Effect<Credentials | undefined, Flags.UsageError> =>
  Effect.gen(function*() {
    const login = (name: string, file: string | undefined, inVariable: string | undefined) =>
      passwordOf(name, file, given.has(`${name}-file`) ? undefined : inVariable)
    const isInUrls = urls.every((url) => url.password !== undefined)
    const password = isInUrls && !given.has("password-file")
      ? undefined
      : yield* login("password", options.passwordFile, options.password)
    if (password !== undefined) return { user: options.user, password }
    if (options.user !== Users.DEFAULT_USER && !urls.some(({ user }) => user === options.user)) {
      const why = "it has no password in --password-file or RAFTCACHE_PASSWORD"
      yield* Flags.refuseUnused(given, ["user"], why)
    }
    if (isInUrls) return undefined
    const defaultPassword = yield* login(
      "requirepass",
      options.requirepassFile,
      options.requirepass
    )
    return defaultPassword === undefined
      ? undefined
      : { user: Users.DEFAULT_USER, password: defaultPassword }
  })

/** The secrets between the nodes, or undefined if this node has none. */
export const ofCluster = (
  { clusterSecret, clusterSecretFile }: Flags.Values<typeof CommandFlags.ofProcess>
): Effect.Effect<ReadonlyArray<string> | undefined, Flags.UsageError> =>
  Effect.gen(function*() {
    if (clusterSecretFile === undefined) return clusterSecret
    const flag = "--cluster-secret-file"
    const text = yield* read(flag, clusterSecretFile)
    const lines = yield* Effect.fromResult(Result.mapError(
      ClusterSecret.parse(text),
      (why) => usage(`${flag}: ${why}`)
    ))
    yield* checkVariable("cluster-secret", clusterSecret, lines)
    return lines
  })

/** `raftcache hash-password < file`: prints the hash of the first line. */
export const hash = (argv: ReadonlyArray<string>): Effect.Effect<void, Flags.UsageError> =>
  Effect.gen(function*() {
    // They are not quoted, because one may be the password.
    if (argv.length > 0) {
      return yield* usage(
        "hash-password takes no arguments, because it reads the password from the standard " +
          "input. Usage: raftcache hash-password < FILE"
      )
    }
    const text = yield* read("the standard input", "-")
    const password = yield* passwordIn(text, "the input of hash-password", true)
    process.stdout.write(`${PasswordHash.format(yield* PasswordHash.make(bytesOf(password)))}\n`)
  })
