/** `raftcache keys` and `raftcache locks`, which ask a node for their rows page by page. */
import { Effect } from "effect"
import { PLACES } from "../kv/values/HashOrderedMap.ts"
import * as RedisClient from "../live/RedisClient.ts"
import { formatAddress } from "../service/Members.ts"
import { CommandError } from "./CommandError.ts"
import * as CommandFlags from "./CommandFlags.ts"
import * as Flags from "./Flags.ts"
import * as ListingText from "./ListingText.ts"
import * as ProgressBar from "./ProgressBar.ts"
import * as Target from "./Target.ts"

type Failure = RedisClient.RedisClientError | CommandError
type Ask = (...words: ReadonlyArray<string>) => Effect.Effect<unknown, Failure>

/** The work of a command, which returns its output. */
type Work = (ask: Ask) => Effect.Effect<ListingText.Output, Failure>

const eachPage = <Row>(
  askAt: (cursor: string) => ReturnType<Ask>,
  take: (rows: ReadonlyArray<Row>, next: number) => void
): Effect.Effect<void, Failure> =>
  Effect.gen(function*() {
    let cursor = 0
    do {
      const [next, rows] = (yield* askAt(`${cursor}`)) as [number, ReadonlyArray<Row>]
      take(rows, cursor = next)
    } while (cursor !== 0)
  })

const sumKeys = (prefix: string): Work => (ask) =>
  Effect.scoped(Effect.gen(function*() {
    const sums = new Map<string, ListingText.Sum>()
    let [counted, fraction] = [0, 0]
    const position = Effect.sync(() => ({ fraction, text: `${counted} keys` }))
    yield* ProgressBar.follow(process.stderr, position)
    yield* eachPage<ListingText.Sum>((cursor) => ask("KEYS", cursor, prefix), (rows, next) => {
      for (const row of rows) {
        const [name, database, count, bytes, evictable] = row
        const id = `${database} ${name}`
        const [, , ...sum] = sums.get(id) ?? [name, database, 0, 0, 0]
        sums.set(id, [name, database, sum[0] + count, sum[1] + bytes, sum[2] + evictable])
        counted += count
      }
      fraction = next % PLACES / PLACES
    })
    return ListingText.ofKeys(prefix, [...sums.values()].sort((one, other) => other[3] - one[3]))
  }))

const listLocks: Work = (ask) =>
  Effect.gen(function*() {
    const grants: Array<ListingText.Grant> = []
    yield* eachPage<ListingText.Grant>((at) => ask("LEASES", at), (rows) => grants.push(...rows))
    return ListingText.ofLocks(grants)
  })

const release = (name: string, token: string): Work => (ask) =>
  Effect.flatMap(
    ask("ENDLEASE", token, name),
    (count) =>
      count === 1 ? Effect.succeed(ListingText.ofRelease(name, Number(token))) : new CommandError({
        message: `nothing was released, because ${ListingText.shown(name)} is not held with the ` +
          `token ${token}. Run "raftcache locks" for the current names and tokens`
      })
  )

const connectTo = (address: RedisClient.Address) =>
  Effect.mapBoth(RedisClient.open(address), {
    onFailure: Target.forOperators,
    onSuccess: ({ ask }): Ask => (...words) =>
      Effect.mapError(
        ask(["RAFT", ...words]),
        (error) =>
          error.reply !== "UnknownSubcommand" ? Target.forOperators(error) : new CommandError({
            message: `the node at ${formatAddress(address)} is older than 0.13.0, and lacks this ` +
              "command. Upgrade it, or give --at a node that is upgraded"
          })
      )
  })

/** `workOf` returns the work for the operands, or what is wrong with them. */
const command =
  (workOf: (operands: ReadonlyArray<string>) => Work | string) => (argv: ReadonlyArray<string>) =>
    Effect.scoped(Effect.gen(function*() {
      const parsed = yield* Effect.fromResult(Flags.parse(argv, CommandFlags.operate))
      const work = workOf(parsed.positionals.map(ListingText.fromArgument))
      if (typeof work === "string") return yield* new Flags.UsageError({ message: work })
      const { json, ...options } = yield* Flags.read(CommandFlags.operate, parsed.given)
      const output = yield* work(yield* connectTo(yield* Target.of(options, parsed.given)))
      process.stdout.write(json ? ListingText.toJson(output.json) : output.text)
    }))

export const keys = command(([prefix = "", ...rest]) =>
  rest.length > 0 ? "keys takes one prefix, such as shop:" : sumKeys(prefix)
)

export const locks = command(([action = "list", ...operands]) => {
  const [name = "", token = ""] = operands
  if (action === "list" && operands.length === 0) return listLocks
  return action === "release" && operands.length === 2 && /^\d+$/.test(token)
    ? release(name, token)
    : "locks takes either no arguments, or release NAME TOKEN, with a token that it has listed"
})
