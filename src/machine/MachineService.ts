/** Carries out the requests of an application to its state machine (StateMachine.ts). */
import type { Scope } from "effect"
import { Cause, Effect, Result, Schedule } from "effect"
import { Invalid, Unavailable } from "../cache/CacheError.ts"
import type { WriteError } from "../cache/CacheService.ts"
import * as NodeRequests from "../cache/embedded/NodeRequests.ts"
import * as Arguments from "../cache/requests/Arguments.ts"
import * as Lifetime from "../cache/requests/Lifetime.ts"
import * as Replication from "../cache/requests/Replication.ts"
import * as Senders from "../cache/requests/Senders.ts"
import { EntryDefect } from "../node/EntryDefect.ts"
import type { Node, ReadMode } from "../node/Node.ts"
import type { StateMachine } from "../service/StateMachine.ts"
import { StorageError } from "../service/Storage.ts"
import * as DefensiveCopies from "./DefensiveCopies.ts"
import * as LogCommand from "./LogCommand.ts"
import type { Outcome, Replica } from "./Replica.ts"
import { Unsupported } from "./Replica.ts"
import type { MachineService } from "./Replicated.ts"

const nothing = new Uint8Array(0)

/** Interval between two attempts to announce the version of a node. */
const ANNOUNCE_MILLIS = 1_000

/** Lets a node apply the log to this replica. */
export const port = <State, Command, Answer>(
  replica: Replica<State, Command, Answer>
): StateMachine["Service"] => ({
  apply: (command, index) => {
    replica.apply(command, index)
    return nothing
  },
  snapshot: () => replica.snapshot(),
  restore: () => replica.restore(),
  chores: replica.chores
})

const resultOf = <Answer>(outcome: Outcome<Answer> | undefined): Effect.Effect<Answer> => {
  switch (outcome?._tag) {
    case "Answered":
      return Effect.succeed(DefensiveCopies.copy(outcome.answer))
    case "Threw":
      return Effect.die(outcome.defect)
    case undefined:
      return Effect.die(
        new Error("bug in raftcache: a command was applied, but its outcome was not recorded")
      )
  }
}

/**
 * Converts the defect `Unsupported` to a `StorageError`. The defect means that this process cannot
 * take part in the cluster. The error keeps the defect's message, which tells the operator what to
 * do.
 */
export const orVersionError = <A, E, R>(
  self: Effect.Effect<A, E, R>
): Effect.Effect<A, E | StorageError, R> =>
  Effect.catchCause(self, (cause): Effect.Effect<never, E | StorageError> => {
    const unsupported = cause.reasons.filter(Cause.isDieReason)
      .map(({ defect }) => defect instanceof EntryDefect ? defect.thrown : defect)
      .find((each) => each instanceof Unsupported)
    return unsupported === undefined
      ? Effect.failCause(cause)
      : new StorageError({ reason: "Version", message: unsupported.message })
  })

/**
 * Announces to the cluster which version of the state machine this process knows. Does nothing if
 * this node's last announcement named the same version. A new version comes into force when all
 * members know it.
 */
const announce = <State, Command, Answer>(
  node: Node["Service"],
  replica: Replica<State, Command, Answer>
): Effect.Effect<void> =>
  Effect.gen(function*() {
    const { id, members } = node.status()
    const announced = yield* NodeRequests.look(node, replica, Senders.ask(node, "linearizable"))((
      it
    ) => it.versionOf(id))
    const { name, version } = replica
    if (announced === version) return
    const command = { _tag: "Announcement", machine: name, member: id, version, members } as const
    yield* Replication.replicate(node.write, LogCommand.encode(command), () => Effect.void)
  }).pipe(
    Effect.retry({ schedule: Schedule.spaced(ANNOUNCE_MILLIS) }),
    Effect.orDie
  )

export const make = <State, Command, Answer>(
  node: Node["Service"],
  replica: Replica<State, Command, Answer>,
  reads: ReadMode,
  encoder: Pick<typeof replica, "encode"> = replica
): Effect.Effect<MachineService<State, Command, Answer>, never, Scope.Scope> => {
  const read = NodeRequests.look(node, replica, Senders.ask(node, reads))
  const submit = (command: Command): Effect.Effect<Answer, WriteError> =>
    Effect.suspend(() => {
      const encoded = encoder.encode(command)
      if (Result.isFailure(encoded)) return new Invalid({ message: encoded.failure })
      const message = replica.unknownTo(command, node.status().members)
      if (message !== undefined) return new Unavailable({ reason: "Behind", message })
      return Replication.replicate(
        node.write,
        encoded.success,
        ({ index }) => resultOf(replica.outcomeAt(index))
      )
    })
  return Effect.gen(function*() {
    yield* Effect.forkScoped(announce(node, replica))
    return {
      submit,
      read: (look, given) =>
        Effect.flatMap(
          Effect.orDie(Effect.fromResult(Arguments.reads(given))),
          (mode) => read(({ state }) => DefensiveCopies.copy(look(state)), mode)
        ),
      status: Effect.sync(node.status),
      stopped: yield* Lifetime.untilClosed(node.stopped)
    }
  })
}
