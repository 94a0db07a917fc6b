/** Runs from the generators of other tests. They reach code that the simulator's clients do not. */
import * as fc from "fast-check"
import { createHash } from "node:crypto"
import { inspect } from "node:util"
import * as PseudoRandom from "../../src/base/PseudoRandom.ts"
import { connect } from "../../src/promise/index.ts"
import * as NodeCode from "../../src/promise/NodeCode.ts"
import { simulate } from "../../src/testing/promise/index.ts"
import * as EffectEntryPoint from "../effect/EntryPoint.ts"
import * as Calls from "../entrypoints/Calls.ts"
import * as PromiseEntryPoint from "../entrypoints/PromiseEntryPoint.ts"
import { examples, PRELUDE } from "../kv/lua/Examples.ts"
import { libraryProgram } from "../kv/lua/library/LibraryCalls.ts"
import { damaged, randomProgram } from "../kv/lua/RandomProgram.ts"
import { randomLog } from "../kv/twins/RandomLog.ts"
import { failureOf } from "../kv/twins/Twins.ts"
import type { Round } from "../model/Workload.ts"
import { pick, play } from "../model/Workload.ts"
import * as Conversations from "../redis/conversations/Conversation.ts"
import * as RandomConversation from "../redis/conversations/RandomConversation.ts"

/** The size of the run of one seed. */
const LOGS = 10
const CONVERSATIONS = 40
const PROGRAMS = 20
const LIBRARY_CALLS = 200
const ROUNDS = 20

const HASH_DIGITS = 16
const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity }

// Otherwise a run would load these modules, and their constants would count as executed.
await NodeCode.load()

type Add = (value: unknown) => void
type Run = (add: Add) => void | Promise<void>

const hashOf = async (run: Run): Promise<string> => {
  const hash = createHash("sha256")
  await run((value) =>
    hash.update(`${typeof value === "string" ? value : inspect(value, WHOLE)}\n`)
  )
  return hash.digest("hex").slice(0, HASH_DIGITS)
}

/** `count` numbers that no other seed gets. */
const seedsOf = (seed: number, count: number): Array<number> =>
  Array.from({ length: count }, (_, at) => (seed - 1) * count + at + 1)

const logs = (seed: number): Run => (add) => {
  for (const each of seedsOf(seed, LOGS)) add(failureOf(randomLog(each), add)?.message)
}

const converse =
  (seed: number, draw: () => Promise<Array<Conversations.Conversation>>): Run => async (add) => {
    const conversations = await draw()
    return simulate({ seed, nodes: 1 }, async (cluster) => {
      const { hostname: host, port } = new URL(cluster.url)
      for (const each of conversations) {
        add(JSON.stringify(await Conversations.hold({ host, port: Number(port) }, each)))
      }
      add(cluster.digest())
    })
  }

const conversations = (seed: number): Run =>
  converse(seed, async () => [
    // Each conversation begins with HELLO, but does not keep its reply.
    Conversations.alone(["HELLO", "2"], ["HELLO", "3"]),
    ...await fc.sample(RandomConversation.conversation(() => true), {
      seed,
      numRuns: CONVERSATIONS
    })
  ])

/** A damaged program is only compiled, because it may never end. */
const programs = (seed: number): Run =>
  converse(seed, async () =>
    seedsOf(seed, PROGRAMS).map((each) => {
      const draw = PseudoRandom.from(PseudoRandom.mix(each))
      const program = randomProgram(draw)
      return Conversations.alone(["EVAL", program, "0"], ["SCRIPT", "LOAD", damaged(program, draw)])
    }))

const libraries = (seed: number): Run =>
  converse(seed, async () => {
    const drawn = await fc.sample(libraryProgram, { seed, numRuns: LIBRARY_CALLS })
    return [Conversations.alone(...drawn.map((program) => ["EVAL", program, "0"]))]
  })

const luaExamples: Run = converse(
  1,
  async () =>
    Object.values(examples).map((group) =>
      Conversations.alone(...group.map(([program]) => ["EVAL", PRELUDE + program, "0"]))
    )
)

const methods = (seed: number): Run => (add) =>
  simulate({ seed }, async (cluster) => {
    const given = { requestTimeout: pick(300, 5_000), failFast: pick(true, false) }
    const options = { near: pick(undefined, {}), reads: pick(undefined, "lease", "local") }
    const cache = await connect({ at: cluster.url, ...given, ...options })
    const client = { ...given, leaderAtMillis: 0 }
    for (let nth = 0; nth < ROUNDS; nth++) {
      if (nth === ROUNDS / 2) await cluster.crash(await cluster.leader())
      const round: Round = { prefix: `${nth}:`, phase: "faults", client, calls: [] }
      await play(cache, round)
      // The stack of an error has the positions in the bundle, which any edit changes.
      for (const { error, millis, name, result } of round.calls) {
        add([name, millis, result, String(error)])
      }
    }
    await cache.close()
    add(cluster.digest())
  })

function* runs(seeds: number): Generator<readonly [string, Run]> {
  yield ["Lua examples", luaExamples]
  yield [
    "calls with promises",
    (add) => PromiseEntryPoint.withEntryPoint(Calls.resultsOf).then(add)
  ]
  yield ["calls with Effect", (add) => EffectEntryPoint.withEntryPoint(Calls.resultsOf).then(add)]
  for (let seed = 1; seed <= seeds; seed++) {
    yield [`logs ${seed}`, logs(seed)]
    yield [`conversations ${seed}`, conversations(seed)]
    yield [`Lua programs ${seed}`, programs(seed)]
    yield [`Lua libraries ${seed}`, libraries(seed)]
    yield [`random calls ${seed}`, methods(seed)]
  }
}

export const all = (seeds: number): Array<readonly [string, () => Promise<string>]> =>
  [...runs(seeds)].map(([name, run]) => [name, () => hashOf(run)])
