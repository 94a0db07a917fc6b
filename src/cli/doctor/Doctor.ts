/** `raftcache doctor`: says in its first line why there is no leader, or that all is well. */
import { Data, Effect } from "effect"
import type { RedisClientError } from "../../live/RedisClient.js"
import * as CommandFlags from "../CommandFlags.js"
import * as Flags from "../Flags.js"
import * as Target from "../Target.js"
import * as Comparing from "./Comparing.js"
import * as Diagnosis from "./Diagnosis.js"
import * as Examination from "./Examination.js"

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

export const run = (
  argv: ReadonlyArray<string>
): Effect.Effect<void, Flags.UsageError | Unhealthy> =>
  Effect.gen(function*() {
    const given = yield* Flags.given(argv, CommandFlags.doctor)
    const { compare, json, ...options } = yield* Flags.read(CommandFlags.doctor, given)
    const addresses = yield* Target.all(options, given)
    const [at, listed] = yield* Effect.all(
      [Target.choose(addresses), Examination.identify(addresses.length > 1 ? addresses : [])],
      { concurrency: "unbounded" }
    )
    const uncompared = compare ? yield* Comparing.run(at) : undefined
    const diagnosis = yield* Effect.match(Examination.examine(at, listed), {
      onSuccess: (members) => Diagnosis.of(members, uncompared, listed),
      onFailure: unexamined
    })
    const { comparison, findings, leader = "", members, summary } = diagnosis
    const count = findings.filter(({ severity }) => severity === "problem").length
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
