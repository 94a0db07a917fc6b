/**
 * Programs that use one loading cache (access/loading), in members and in clients. They get batches
 * of values from a source that is slow and fails, and invalidate keys and tags. Members also evict
 * those keys, by the command of a leader.
 */
import { Effect } from "effect"
import type { Scope } from "effect"
import type { Access, Answer, Fetched } from "../../access/Access.js"
import * as LeaseKeeper from "../../access/leases/LeaseKeeper.js"
import { Loader } from "../../access/loading/Loader.js"
import { Outages } from "../../access/loading/Outages.js"
import * as Pacing from "../../access/loading/Pacing.js"
import type { Cluster, Definition, Trouble, Wait } from "../../access/loading/Ports.js"
import * as NodeAccess from "../../access/NodeAccess.js"
import * as Latin1 from "../../base/bytes/Latin1.js"
import type { NearCache } from "../../connect/client/NearCache.js"
import * as Command from "../../kv/Command.js"
import type { Key } from "../../kv/Key.js"
import * as Tags from "../../kv/leases/Tags.js"
import * as EncodedReply from "../../kv/replies/EncodedReply.js"
import type { Store } from "../../kv/store/Store.js"
import type { Node } from "../../node/Node.js"
import { COMPUTED } from "../cache/CacheDraws.js"
import * as Dice from "../engine/Dice.js"
import type { World } from "../engine/World.js"
import { nodeId } from "../faults/Scenario.js"
import { LoadOracle } from "./LoadOracle.js"
import type { Loaded } from "./LoadOracle.js"

const KEYS = ["1", "2", "3"].map((id) => `${COMPUTED}:${id}` as Key)
const TAGS = ["a", "b"].map((name) => Tags.PREFIX + name as Key)

/** So many members have programs. More would only make the runs longer. */
const MEMBERS = 2

const UNAVAILABLE: Trouble = { _tag: "Unavailable" }

/** A member or a client. */
export interface Process {
  readonly access: Access
  readonly hasLeader: () => boolean
  readonly leases: LeaseKeeper.LeaseKeeper
  readonly near?: { readonly cache: NearCache; readonly maxAgeMillis: number } | undefined
  readonly store?: Store
}

const write = (
  access: Access,
  command: Uint8Array,
  wait: Wait<Trouble> = Effect.async
): Effect.Effect<boolean, Trouble> =>
  wait((resume) =>
    void access.write(
      command,
      (outcome) =>
        resume(
          outcome._tag === "Done"
            ? Effect.succeed(EncodedReply.errorIn(outcome.answer) === undefined)
            : Effect.fail(UNAVAILABLE)
        )
    )
  )

const fetchOf =
  ({ access, near }: Process, dice: Dice.Dice): Cluster<Trouble>["fetch"] => (wait, query, reads) =>
    wait((resume) => {
      const answer: Answer<Fetched> = (outcome) =>
        resume(
          outcome._tag === "Answered" ? Effect.succeed(outcome.result) : Effect.fail(UNAVAILABLE)
        )
      if (near === undefined || reads !== undefined) {
        return access.read(
          query,
          { mode: reads ?? dice.oneOf(["linearizable", "lease", "local"]) },
          answer
        )
      }
      const result = near.cache.now(query)
      if (result === undefined) near.cache.read(query, answer)
      else answer({ _tag: "Answered", result })
    })

const definitionOf = (dice: Dice.Dice): Definition<Key, Loaded> => ({
  pack: (value) => ({
    format: "json",
    payload: Latin1.encode(JSON.stringify(value)),
    tags: value.tags,
    freshMillis: dice.oneOf([0, 200, 2_000, 2_000]),
    staleMillis: dice.oneOf([0, 1_000])
  }),
  unpack: ({ payload }) => JSON.parse(Latin1.decode(payload, 0, payload.length)),
  loadsMany: dice.chance(500),
  failsIfUnavailable: dice.chance(200),
  maxWaitMillis: dice.oneOf([100, 1_000]),
  retryAfterMillis: 100,
  meter: () => {},
  report: () => Effect.void
})

export class LoadUsers {
  readonly #world: World
  readonly #oracle: LoadOracle
  /** The members whose programs have not ended. */
  readonly #running = new Set<number>()
  #processes = 0

  constructor(world: World) {
    this.#world = world
    this.#oracle = new LoadOracle(world)
  }

  unfinished(nodes: ReadonlyArray<number>): string | undefined {
    const found = nodes.find((node) => this.#running.has(node))
    return found === undefined ? undefined : `a program on ${nodeId(found)} still waits for a value`
  }

  processEnded(node: number): void {
    this.#running.delete(node)
  }

  /** Runs the programs of a member that has just started. */
  readonly program = (
    number: number,
    node: Node["Type"],
    store: Store | undefined
  ): Effect.Effect<void, never, Scope.Scope> =>
    Effect.gen(this, function*() {
      if (store === undefined || !this.#world.scenario.loadUsers || number >= MEMBERS) return
      const access = NodeAccess.make(node, store)
      const hasLeader = (): boolean => node.state().leader !== undefined
      this.#running.add(number)
      // Refreshes and releases end with the programs, or they would disturb the idle cluster.
      const programs = Effect.scoped(Effect.flatMap(
        LeaseKeeper.make(access, store, yield* Effect.clock),
        (leases) => this.run({ access, hasLeader, leases, store })
      ))
      yield* Effect.forkScoped(Effect.andThen(programs, () => this.processEnded(number)))
    })

  /** Ends when the faults have ended, and all calls have returned. */
  run(host: Process): Effect.Effect<void, never, Scope.Scope> {
    return Effect.gen(this, function*() {
      const { loadUsers = 0, safetyMicros, seed } = this.#world.scenario
      if (loadUsers === 0) return
      const dice = Dice.make(seed, `load users ${this.#processes++}`)
      const loader = new Loader<Key, Loaded, "Source", Trouble>({
        fetch: fetchOf(host, dice),
        write: (wait, command) => write(host.access, command, wait),
        timeOf: ({ timeMillis }) => timeMillis,
        troubleOf: () => UNAVAILABLE,
        leases: host.leases,
        outages: yield* Outages.make({ ...host, clock: yield* Effect.clock }),
        pace: yield* Effect.flatMap(Effect.clock, Pacing.make),
        claimMillis: 800,
        scope: yield* Effect.scope
      }, definitionOf(dice))
      const program = Effect.gen(this, function*() {
        while (this.#world.nowMicros < safetyMicros) {
          if (dice.chance(200)) yield* this.#remove(host, dice, [...KEYS, ...TAGS])
          yield* this.#get(host, dice, loader)
          // The next call then sees what this one has stored.
          yield* Effect.sleep(dice.chance(500) ? 1 : dice.between(1, 900))
        }
      })
      yield* Effect.all(Effect.replicate(program, loadUsers), { concurrency: "unbounded" })
    })
  }

  #get(
    host: Process,
    dice: Dice.Dice,
    loader: Loader<Key, Loaded, "Source", Trouble>
  ): Effect.Effect<void> {
    const { access, near } = host
    const keys = KEYS.filter(() => dice.chance(700))
    const check = this.#oracle.asked(access.name(), near?.maxAgeMillis ?? 0)
    const hit = near && loader.shelf.findNow(KEYS[0]!, (query) => near.cache.now(query))
    if (hit !== undefined) check(KEYS[0]!, hit.value)
    const load = (ids: ReadonlyArray<Key>): Effect.Effect<Array<Loaded>, "Source"> => {
      const { version } = this.#oracle
      const values = ids.map((key) => ({ key, version, tags: TAGS.filter(() => dice.chance(500)) }))
      const result: Effect.Effect<Array<Loaded>, "Source"> = dice.chance(100)
        ? Effect.fail("Source")
        : Effect.succeed(values)
      const meanwhile = dice.chance(250)
        ? this.#remove(host, dice, values.flatMap(({ key, tags }) => [key, ...tags]))
        : Effect.sleep(dice.oneOf([5, 5, 100, 400]))
      return Effect.zipRight(meanwhile, result)
    }
    const got = Effect.map(
      loader.get(keys.map((key) => [key, key]), load),
      (values) => values.forEach((value, at) => check(keys[at]!, value))
    )
    return dice.chance(100)
      ? Effect.ignore(Effect.timeout(got, dice.between(1, 100)))
      : Effect.ignore(got)
  }

  #remove(
    { access, store }: Process,
    dice: Dice.Dice,
    keys: ReadonlyArray<Key>
  ): Effect.Effect<void> {
    const key = keys[dice.below(keys.length)]!
    if (store !== undefined && dice.chance(400)) {
      const evicted = [{ key, revision: store.revision(key) }]
      return Effect.ignore(
        write(access, Command.encode({ _tag: "Memory", limitBytes: store.limitBytes, evicted }))
      )
    }
    const returned = this.#oracle.invalidating(key)
    const deleted = write(access, Command.encodeCall(Command.words("del", key)))
    return Effect.ignore(Effect.map(deleted, (isDone) => isDone && returned()))
  }
}
