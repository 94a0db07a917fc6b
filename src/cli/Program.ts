/**
 * Runs one `raftcache` command and prints its error if it fails. Exit codes: 0 success, or stopped
 * by a signal; 1 an error, such as a failed disk, a failed simulation or a damaged log; 2 wrong
 * usage; 3 the cluster has removed the node.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Cause, Effect, Exit, LogLevel } from "effect"
import { Invalid } from "../cache/RaftCache.js"
import * as TypedText from "../live/options/TypedText.js"
import { VERSION } from "../live/Version.js"
import { Removed } from "../node/Node.js"
import * as Backup from "./backup/Backup.js"
import * as Restore from "./backup/Restore.js"
import * as CommandFlags from "./CommandFlags.js"
import * as Dev from "./Dev.js"
import * as Doctor from "./doctor/Doctor.js"
import * as Export from "./export/Export.js"
import * as Flags from "./Flags.js"
import { UsageError } from "./Flags.js"
import * as Help from "./Help.js"
import * as Import from "./import/Import.js"
import * as Logs from "./Logs.js"
import * as NodeCommand from "./NodeCommand.js"
import * as Operate from "./Operate.js"
import * as Recover from "./Recover.js"
import * as Secrets from "./Secrets.js"
import * as Wal from "./Wal.js"

/** Import the simulator only when needed, so that a node starts without it. */
const simulator = Effect.promise(() => import("./sim/SimLive.js"))

const demo = Effect.promise(() => import("./sim/Demo.js"))

export const command = (
  argv: ReadonlyArray<string>
): Effect.Effect<unknown, { readonly message: string }> => {
  const [first, ...rest] = argv
  if (first === "dev") return Effect.interruptible(Dev.run(rest))
  if (first === "doctor") return Effect.interruptible(Doctor.run(rest))
  if (first === "wal") return Effect.interruptible(Wal.run(rest))
  if (first === "recover") return Effect.interruptible(Recover.run(rest))
  if (first === "backup") return Backup.run(rest)
  if (first === "restore") return Restore.run(rest)
  if (first === "import") return Import.run(rest)
  if (first === "export") return Export.run(rest)
  if (first === "hash-password") return Effect.interruptible(Secrets.hash(rest))
  if (first === "sim") return Effect.flatMap(simulator, ({ run }) => run(rest))
  if (first === "demo") return Effect.flatMap(demo, ({ run }) => run(rest))
  if (first !== undefined && Operate.names.includes(first)) {
    return Effect.interruptible(Operate.run(first, rest))
  }
  if (first !== undefined && !first.startsWith("-")) {
    return new UsageError({ message: `there is no command "${first}"` })
  }
  return Effect.interruptible(NodeCommand.run(argv))
}

const isUsage = (error: unknown): boolean => error instanceof UsageError || error instanceof Invalid

/** The command that prints the help for this command line. */
const helpFor = ([first = ""]: ReadonlyArray<string>): string => {
  if (Object.hasOwn(Help.texts, first)) return `raftcache ${first} --help`
  return first.startsWith("-") ? "raftcache help node" : "raftcache --help"
}

/** The message of an expected error, or all details of a defect, for a bug report. */
export const describe = (
  argv: ReadonlyArray<string>,
  cause: Cause.Cause<{ readonly message: string }>
): string => {
  const failure = Cause.failureOption(cause)
  if (failure._tag === "None") {
    return `raftcache: stopped by a defect, please report it:\n${Cause.pretty(cause)}\n` +
      `raftcache ${VERSION}, Node.js ${process.version}, ${process.platform} ${process.arch}\n`
  }
  const hint = isUsage(failure.value) ? `\nsee ${helpFor(argv)}` : ""
  return `raftcache: ${TypedText.conceal(failure.value.message)}${hint}\n`
}

/** Prints the error. In a log of JSON lines, it is one more such line. */
const report = (
  argv: ReadonlyArray<string>,
  format: Logs.Format,
  cause: Cause.Cause<{ readonly message: string }>
): Effect.Effect<void> => {
  if (Cause.isInterruptedOnly(cause)) return Effect.void
  const text = describe(argv, cause)
  return format === "json"
    ? Effect.provide(Effect.logFatal(text.trimEnd()), Logs.layer(LogLevel.Fatal))
    : Effect.sync(() => process.stderr.write(text))
}

const reported = (argv: ReadonlyArray<string>) => {
  const { logFormat, logLevel } = NodeCommand.logging(argv)
  return Effect.zipRight(Flags.warnOfVariables(CommandFlags.all), command(argv)).pipe(
    Effect.provide(Logs.layer(logLevel)),
    Effect.tapErrorCause((cause) => report(argv, logFormat, cause)),
    Logs.inFormat(logFormat)
  )
}

export const exitCode = (exit: Exit.Exit<unknown, unknown>): number => {
  if (Exit.isSuccess(exit) || Cause.isInterruptedOnly(exit.cause)) return 0
  const failure = Cause.failureOption(exit.cause)
  if (failure._tag === "None") return 1
  if (failure.value instanceof Removed) return 3
  return isUsage(failure.value) ? 2 : 1
}

/**
 * Runs the command, and then exits the process. SIGINT and SIGTERM interrupt only code that is
 * marked as interruptible. Error reporting is not interruptible, so an error after a signal is
 * still printed and sets the exit code.
 */
export const run = (argv: ReadonlyArray<string>): void =>
  NodeRuntime.runMain(Effect.uninterruptible(reported(argv)), {
    disableErrorReporting: true,
    disablePrettyLogger: true,
    teardown: (exit, onExit) => onExit(exitCode(exit))
  })
