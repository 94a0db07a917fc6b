/**
 * A cluster of complete nodes with a network and disks in memory, and with the test's clock. Only
 * the outermost layers differ from production.
 */
import { Context, Effect, Exit, Fiber, FiberSet, Latch, Layer, Random, Scope } from "effect"
import { TestClock } from "effect/testing"
import * as LocalStore from "../../src/access/replica/LocalStore.ts"
import * as Command from "../../src/contract/Command.ts"
import * as Key from "../../src/contract/Key.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import * as StoreDigest from "../../src/kv/store/StoreDigest.ts"
import * as WriteAheadLog from "../../src/node/log/WriteAheadLog.ts"
import type {
  MembershipOutcome,
  ReadMode,
  ReadOutcome,
  SnapshotOutcome,
  TransferOutcome,
  WriteOutcome
} from "../../src/node/Node.ts"
import { Node } from "../../src/node/Node.ts"
import * as NodeProgram from "../../src/node/NodeProgram.ts"
import type { Change } from "../../src/node/requests/Memberships.ts"
import * as Timeouts from "../../src/node/Timeouts.ts"
import type { Limits } from "../../src/raft/State.ts"
import * as States from "../../src/raft/State.ts"
import { Disk } from "../../src/service/Disk.ts"
import * as SeededRandom from "../../src/service/SeededRandom.ts"
import * as DiskLayer from "../../src/sim/disk/DiskLayer.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"
import * as MemoryNetwork from "../../src/sim/network/MemoryNetwork.ts"
import { turn } from "../Turn.ts"

const STEP_MILLIS = 50
/** Longer than all timeouts. */
const MAX_STEPS = 400

/** Runs `effect` and advances the clock until it is done. */
export const elapse = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.gen(function*() {
    yield* Effect.promise(turn)
    const fiber = yield* Effect.forkChild(effect)
    for (let step = 0; step < MAX_STEPS; step++) {
      if (fiber.pollUnsafe() !== undefined) break
      yield* TestClock.adjust(STEP_MILLIS)
    }
    if (fiber.pollUnsafe() === undefined) {
      return yield* Effect.die(new Error("did not finish in time"))
    }
    return yield* Fiber.join(fiber)
  })

export const until = (holds: () => boolean) =>
  elapse(Effect.repeat(Effect.sleep(50), { until: holds }))

export const set = (key: string, value: string): Uint8Array =>
  Command.encodeCall(Command.words("set", key, value))

export const increment = (key: string): Uint8Array => Command.encodeCall(Command.words("incr", key))

export const make = (
  ids: ReadonlyArray<string>,
  seed: number,
  limits: Limits = States.defaultLimits,
  changes: Partial<NodeProgram.Options> = {}
) =>
  Effect.gen(function*() {
    const hub = yield* MemoryNetwork.make({
      seed,
      faults: { delayMinMillis: 1, delayMaxMillis: 3 }
    })
    const members = Object.fromEntries(ids.map((id) => [id, ""]))
    const disks = new Map(ids.map((id) => [id, MemoryDisk.make()]))
    const gates = new Map(ids.map((id) => [id, Latch.makeUnsafe(true)]))
    const readGate = Latch.makeUnsafe(true)
    const random = SeededRandom.make(`${seed}`)
    const running = new Map<string, Running>()
    const fork = yield* FiberSet.makeRuntime()
    const restMillis = new Map<string, number>()

    const readBytes = limits.tailBytes

    const start = (id: string) =>
      Effect.gen(function*() {
        const disk = Layer.flatMap(MemoryDisk.layer(disks.get(id)!), (services) => {
          const memory = Context.get(services, Disk)
          const { whenOpen } = gates.get(id)!
          return DiskLayer.make({
            ...memory,
            sync: (file) => whenOpen(memory.sync(file)),
            readPart: (...part) => readGate.whenOpen(memory.readPart(...part))
          })
        })
        const founding = ids.includes(id) ? members : {}
        const folder = { clusterId: "0123456789abcdef", nodeId: id, members: founding }
        const storage = Layer.provide(WriteAheadLog.layer({ ...folder, readBytes }), disk)
        const rest = (work: () => void) =>
          void fork(Effect.delay(Effect.sync(work), restMillis.get(id) ?? STEP_MILLIS))
        const options = { ...Timeouts.defaults, limits, rest, ...changes }
        const layer = NodeProgram.layer(options).pipe(
          Layer.provide(Layer.merge(storage, MemoryNetwork.layer(hub, id))),
          Layer.provideMerge(LocalStore.layer())
        )
        const scope = yield* Scope.make()
        const services = yield* Effect.provideService(
          Layer.buildWithScope(layer, scope),
          Random.Random,
          random
        )
        running.set(id, { scope, services })
      })

    /** Stops the node like SIGTERM. */
    const stop = (id: string) =>
      Effect.suspend(() => {
        const { scope } = running.get(id)!
        running.delete(id)
        return Scope.close(scope, Exit.void)
      })

    const node = (id: string) => Context.get(running.get(id)!.services, Node)
    const store = (id: string) => Context.get(running.get(id)!.services, LocalStore.LocalStore)

    yield* Effect.forEach(ids, start, { discard: true })
    yield* Effect.addFinalizer(() => elapse(Effect.forEach([...running.keys()], stop)))

    const changeMembers = (id: string, change: Partial<Change>) =>
      Effect.callback<MembershipOutcome>((resume) =>
        node(id).changeMembers(
          { add: [], remove: [], expected: undefined, ...change },
          (outcome) => resume(Effect.succeed(outcome))
        )
      )

    return {
      /** Starts a new node that knows no members. */
      join: (id: string) =>
        Effect.suspend(() => {
          disks.set(id, MemoryDisk.make())
          gates.set(id, Latch.makeUnsafe(true))
          return start(id)
        }),
      changeMembers,
      /** Completes when the node has stopped. */
      stopped: (id: string) => node(id).stopped,
      hub,
      /** By node: the pause after each step of a long script. */
      restMillis,
      disks,
      /** While it is closed, syncs of the node's disk do not complete. */
      gate: (id: string) => gates.get(id)!,
      /** While it is closed, no node can read a snapshot. */
      readGate,
      ids,
      services: (id: string) => running.get(id)!.services,
      start,
      stop,
      status: (id: string) => node(id).status(),
      meters: (id: string) => node(id).meters!,
      state: (id: string) => node(id).state(),
      snapshot: (id: string) =>
        Effect.callback<SnapshotOutcome>((resume) =>
          node(id).snapshot((outcome) => resume(Effect.succeed(outcome)))
        ),
      write: (id: string, command: Uint8Array) =>
        Effect.callback<WriteOutcome>((resume) =>
          node(id).write(command, (outcome) => resume(Effect.succeed(outcome)))
        ),
      transfer: (id: string, to: string | undefined) =>
        Effect.callback<TransferOutcome>((resume) =>
          node(id).transfer(to, (outcome) => resume(Effect.succeed(outcome)))
        ),
      /** The result of a read of `key` on this node, or the reason for its refusal. */
      read: (id: string, key: string, mode?: ReadMode) =>
        Effect.callback<string | undefined>((resume) =>
          node(id).read((outcome: ReadOutcome) => {
            if (outcome._tag !== "Readable") return resume(Effect.succeed(outcome.reason))
            const stored = store(id).get(Key.fromBytes(new TextEncoder().encode(key)))
            const value = stored?.value as Uint8Array | undefined
            resume(Effect.succeed(value && new TextDecoder().decode(value)))
          }, mode)
        ),
      store,
      digest: (id: string) => StoreDigest.digest(store(id)),
      /** Waits for a leader that a majority follows and has answered, and returns its id. */
      leader: Effect.suspend(() => {
        const followed = [...running.keys()].map((id) => node(id).status())
        const term = Math.max(...followed.map((status) => status.term))
        const votes = followed.filter((status) => status.term === term && status.leader)
        const leader = followed.find((each) => each.role === "Leader" && each.term === term)
        return leader !== undefined && 2 * votes.length > leader.members.length &&
            isAnswered(node(leader.id).state())
          ? Effect.succeed(leader.id)
          : Effect.fail("no leader yet" as const)
      }).pipe(
        Effect.retry({ while: () => Effect.as(Effect.sleep(STEP_MILLIS), true) }),
        Effect.orDie
      )
    }
  })

const isAnswered = ({ commit, termStart }: States.State): boolean => commit >= termStart

interface Running {
  readonly scope: Scope.Closeable
  readonly services: Context.Context<Node | LocalStore.LocalStore>
}

/** The outcome of a write as a short text. */
export const told = (outcome: WriteOutcome): string => {
  if (outcome._tag !== "Done") return outcome._tag === "Refused" ? outcome.reason : outcome._tag
  const answer = EncodedReply.read(outcome.answer)
  return answer._tag === "Integer" ? String(answer.value) : answer._tag
}
