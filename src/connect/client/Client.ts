/**
 * Runs a client: what the typed API needs of a cluster (access/Access.ts), for a process that
 * is not a member. It takes its connections, time and chance from services, so that the simulator
 * runs the same code as an application.
 */
import type { Scope } from "effect"
import { Clock, Deferred, Duration, Effect, FiberHandle, Random } from "effect"
import type { Access } from "../../access/Access.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import * as PseudoRandom from "../../base/PseudoRandom.ts"
import * as ClientCommand from "../../contract/ClientCommand.ts"
import type { LinkFailure } from "../../service/ClientNetwork.ts"
import { ClientNetwork } from "../../service/ClientNetwork.ts"
import { monotonicMillis } from "../../service/MonotonicTime.ts"
import type { ClientLimits } from "../Limits.ts"
import type { NearCache } from "./NearCache.ts"
import type { Dependencies, Near } from "./Session.ts"
import { Session } from "./Session.ts"

export interface Settings extends Pick<Dependencies, "failFast" | "keepsRow" | "used"> {
  /** The time after which a request fails, however many nodes it has tried. */
  readonly requestTimeoutMillis: number
  /** How long the cluster keeps the row of this client while it neither writes nor has leases. */
  readonly idleMillis?: number | undefined
  /** Begins the id by which it holds leases. Default `client`. */
  readonly label?: string | undefined
  /** The source of secrets. The default is derived from Effect's `Random`, and can be guessed. */
  readonly randomBytes?: ((length: number) => Uint8Array) | undefined
  /** Runs work after the callbacks of readable sockets. A simulation may use Effect's scheduler. */
  readonly afterIo?: Dependencies["afterIo"] | undefined
  readonly limits?: ClientLimits | undefined
  readonly near?: Omit<Near, "wallMillis"> | undefined
}

export interface Client {
  /** May be used at once: requests wait for a connection. */
  readonly access: Access
  readonly near: NearCache | undefined
  /** Whether it is connected to a node that has a leader. */
  readonly hasLeader: () => boolean
  /** With `failFast`: the refusal of a request in this mode, during a known outage. */
  readonly outage: Session["outage"]
  /** The number of its requests, subscriptions and streams. */
  readonly pending: () => number
  /**
   * Succeeds when a node serves this client for the first time. Fails if all given addresses refuse
   * it, or none answers within the request timeout. The client keeps trying nevertheless.
   */
  readonly connected: Effect.Effect<void, LinkFailure>
}

/** The random part of a client's name, in bytes. */
const NAME_BYTES = 6

/** The random part keeps the name unique, so only the label is cut. */
const nameOf = (label: string, random: Uint8Array): string => {
  const suffix = `-${Array.from(random, (byte) => byte.toString(16).padStart(2, "0")).join("")}`
  const room = ClientCommand.HOLDER_LIMIT_BYTES - suffix.length
  return label.replaceAll(/[^!-~]/g, "_").slice(0, room) + suffix
}

/**
 * Closing the scope lets the pending requests finish, for at most their timeout, and then releases
 * the client's leases and ends its row, unless it `keepsRow`.
 */
export const make = (
  settings: Settings
): Effect.Effect<Client, never, ClientNetwork | Scope.Scope> =>
  Effect.gen(function*() {
    const clock = yield* Clock.Clock
    const draw = PseudoRandom.from(yield* Random.nextIntBetween(0, 2 ** 32, { halfOpen: true }))
    const randomBytes = settings.randomBytes ??
      ((length: number) => Uint8Array.from({ length }, () => draw(256)))
    const connected = yield* Deferred.make<void, LinkFailure>()
    const fork = Wakeups.detach(Effect.runForkWith(yield* Effect.context<never>()))
    const sleep = Wakeups.detach(yield* FiberHandle.makeRuntime<never, never, void>())
    const defer = (task: () => void): void => void fork(Effect.sync(task))
    const nowMillis = (): number => monotonicMillis(clock)
    let armedFor = Infinity
    const tick = Effect.sync(() => {
      const lateMillis = Math.max(0, nowMillis() - armedFor)
      armedFor = Infinity
      session.tick(lateMillis)
    })
    const name = nameOf(settings.label ?? "client", randomBytes(NAME_BYTES))
    const session = new Session({
      network: yield* ClientNetwork,
      timeoutMillis: settings.requestTimeoutMillis,
      limits: settings.limits,
      used: settings.used,
      keepsRow: settings.keepsRow,
      failFast: settings.failFast,
      near: settings.near &&
        { ...settings.near, wallMillis: () => clock.currentTimeMillisUnsafe() },
      idleMillis: settings.idleMillis ?? ClientCommand.IDLE_MILLIS,
      name,
      secret: () => String.fromCharCode(...randomBytes(ClientCommand.SECRET_BYTES)),
      draw,
      log: (level, message) => void fork(Effect.logWithLevel(level)(message)),
      nowMillis,
      wakeAt: (millis) => {
        if (millis >= armedFor) return
        armedFor = millis
        const waited = Effect.suspend(() =>
          millis > nowMillis() ? clock.sleep(Duration.millis(millis - nowMillis())) : Effect.void
        )
        sleep(Effect.andThen(waited, tick))
      },
      defer,
      afterIo: settings.afterIo ?? defer,
      connected: (failure) =>
        Deferred.doneUnsafe(connected, failure === undefined ? Effect.void : Effect.fail(failure))
    })
    yield* Effect.addFinalizer(() =>
      Wakeups.callback<void>((resume) => session.close(() => resume(Effect.void)))
    )
    session.tick(0)
    const { hasLeader, near, outage, pending } = session
    return {
      access: session,
      near,
      hasLeader,
      outage,
      pending,
      connected: Wakeups.whenDone(connected)
    }
  })
