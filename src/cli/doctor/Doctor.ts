/** `raftcache doctor`: says in its first line why there is no leader, or that all is well. */
import { Data, Effect, Logger, Result } from "effect"
import type { RedisClientError } from "../../live/RedisClient.ts"
import { NOT_A_NODE } from "../../live/RedisClient.ts"
import { monotonicNow } from "../../service/MonotonicTime.ts"
import * as CommandFlags from "../CommandFlags.ts"
import * as Flags from "../Flags.ts"
import * as Target from "../Target.ts"
import * as Comparing from "./Comparing.ts"
import * as Diagnosis from "./Diagnosis.ts"
import * as Examination from "./Examination.ts"

export class Unhealthy extends Data.TaggedError("Unhealthy")<{ readonly message: string }> {}

const unexamined = (error: RedisClientError): Diagnosis.Diagnosis => {
  const other = error.reason === "NoAnswer" ? ". --at can name any member" : ""
  const message = `cannot examine the cluster: ${Target.forOperators(error).message}${other}`
  const findings = [{ check: "access", severity: "problem", message }] as const
  return { summary: message, leader: undefined, findings, members: [] }
}

const lineOf = ({ address = "", id, state }: Diagnosis.MemberState): string =>
  `  ${id.padEnd(10)}  ${address.padEnd(24)}  ${state}\n`

const describeComparison = (
  { age_seconds, index, members, result }: Diagnosis.Comparison
): string =>
  `compared ${members.join(", ")} at entry ${index}, ${age_seconds} s ago: the data ${result}\n`

/** The summary contains the first problem. Blocks are separated by an empty line. */
const textOf = ({ comparison, findings, members, summary }: Diagnosis.Diagnosis): string => {
  const further = findings.filter(({ message }) => !summary.endsWith(message))
  return [
    `${summary}\n`,
    members.map(lineOf).join(""),
    comparison === undefined ? "" : describeComparison(comparison),
    further.map(({ message, severity }) => `${severity}: ${message}\n`).join("")
  ].filter((block) => block !== "").join("\n")
}

type Outcome = Result.Result<Diagnosis.Diagnosis, RedisClientError>

const diagnose = (addresses: Target.Addresses, compare: boolean): Effect.Effect<Outcome> =>
  Effect.gen(function*() {
    const [at, listed] = yield* Effect.all(
      [Target.choose(addresses), Examination.identify(addresses.length > 1 ? addresses : [])],
      { concurrency: "unbounded" }
    )
    const uncompared = compare ? yield* Comparing.run(at) : undefined
    const examined = yield* Effect.result(Examination.examine(at, listed))
    return Result.map(examined, (members) => Diagnosis.of(members, uncompared, listed))
  })

const problemsOf = ({ findings }: Diagnosis.Diagnosis): number =>
  findings.filter(({ severity }) => severity === "problem").length

/** No waiting corrects a password, a permission, or another server at the only address. */
const endsWait = (outcome: Outcome, addresses: Target.Addresses): boolean =>
  Result.isSuccess(outcome)
    ? problemsOf(outcome.success) === 0
    : ["NoPassword", "WrongPassword", "Forbidden"].includes(outcome.failure.reply ?? "") ||
      (addresses.length === 1 && outcome.failure.message.endsWith(NOT_A_NODE))

const POLL_MILLIS = 250

/** Repeats the examination. Only the last one's warnings are logged. */
const awaitHealth = (addresses: Target.Addresses, millis: number): Effect.Effect<Outcome> =>
  Effect.gen(function*() {
    const untilMillis = (yield* monotonicNow) + millis
    for (;;) {
      const warnings: Array<string> = []
      const loggers = new Set([Logger.make(({ message }) => warnings.push(String(message)))])
      const quiet = Effect.provideService(
        diagnose(addresses, false),
        Logger.CurrentLoggers,
        loggers
      )
      const outcome = yield* quiet
      if (endsWait(outcome, addresses) || (yield* monotonicNow) >= untilMillis) {
        return yield* Effect.as(Effect.forEach(warnings, (it) => Effect.logWarning(it)), outcome)
      }
      yield* Effect.sleep(POLL_MILLIS)
    }
  })

export const run = (
  argv: ReadonlyArray<string>
): Effect.Effect<void, Flags.UsageError | Unhealthy> =>
  Effect.gen(function*() {
    const given = yield* Effect.fromResult(Flags.given(argv, CommandFlags.doctor))
    const { compare, json, wait, ...options } = yield* Flags.read(CommandFlags.doctor, given)
    const addresses = yield* Target.all(options, given)
    const awaited = wait === undefined ? undefined : yield* awaitHealth(addresses, wait)
    const outcome = awaited === undefined || compare ? yield* diagnose(addresses, compare) : awaited
    const diagnosis = Result.getOrElse(outcome, unexamined)
    const { comparison, findings, leader = "", members, summary } = diagnosis
    const count = problemsOf(diagnosis)
    const document = {
      healthy: count === 0,
      summary,
      leader_id: leader,
      findings,
      members,
      comparison
    }
    process.stdout.write(json ? `${JSON.stringify(document)}\n` : textOf(diagnosis))
    if (count > 0) {
      return yield* new Unhealthy({ message: `found ${count} problem${count === 1 ? "" : "s"}` })
    }
  })
