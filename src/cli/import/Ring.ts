/**
 * An import into several clusters behind Envoy (docs/scaling.md). Only the proxy knows the cluster
 * of a key, so writes go through it. Everything else is asked of the clusters themselves.
 */
import { Array as Arrays, Effect, type Scope } from "effect"
import type { Address, Command } from "../../live/RedisClient.ts"
import type { ErrorReply, Value } from "../../wire/RespValue.ts"
import { isError, reasonOf } from "../../wire/RespValue.ts"
import { CommandError } from "../CommandError.ts"
import * as ProbeKeys from "./ProbeKeys.ts"
import type { Server } from "./Server.ts"
import { open as connect } from "./Server.ts"

/**
 * Number of keys that are tried for each cluster. A cluster that has its share of the ring gets
 * some of them.
 */
const PROBES = 256

/** The proxy routes a script by its key. This script runs any short command there. */
const routed = (
  key: string,
  command: Command
): Command => ["EVAL", "return redis.pcall(unpack(ARGV))", "1", key, ...command]

/** The commands of an import that Envoy may not know, with the positions of their keys. */
const KEY_AT: Readonly<Record<string, number>> = { XGROUP: 2, XSETID: 1, HPEXPIREAT: 1 }

const carried = (command: Command): Command => {
  const at = KEY_AT[command[0]!]
  return at === undefined ? command : routed(command[at]!, command)
}

const NO_DATABASES: ErrorReply = { _tag: "ErrorReply", message: "a proxy has only database 0" }

/** The proxy may turn to another node, so such a write could still overtake its repetition. */
const isInDoubt = (reply: Value): reply is ErrorReply =>
  reasonOf(reply) === "UnknownOutcome" || reasonOf(reply) === "LostByProxy"

/** Connects to the proxy in front of `clusters`, for the writes of an import. */
export const open = (
  address: Address,
  clusters: ReadonlyArray<Server>
): Effect.Effect<Server, CommandError, Scope.Scope> =>
  connect("the proxy", address).pipe(
    Effect.tap((proxy) => verify(proxy, clusters)),
    Effect.map(through)
  )

const through = (proxy: Server): Server => {
  const self: Server = {
    ask: proxy.ask,
    send: (commands) =>
      Effect.tap(proxy.send(commands.map(carried)), (replies) => {
        const doubt = replies.find(isInDoubt)
        return doubt === undefined ? Effect.void : new CommandError({
          message: `the proxy has lost a write (${doubt.message}). When all nodes of the new ` +
            "clusters are healthy, repeat all imports with --replace. That keeps the keys which " +
            "the source has deleted meanwhile: see docs/scaling.md"
        })
      }),
    // All clients share the proxy's connections, so SELECT must never be sent.
    select: (database) => Effect.succeed(database === 0 ? undefined : NO_DATABASES),
    inDatabase: () => self
  }
  return self
}

/**
 * Fails unless the proxy leads to exactly these clusters. Each gets a mark, which is then looked
 * for through the proxy. That changes no key of another cluster, which may be the source.
 */
const verify = (
  proxy: Server,
  clusters: ReadonlyArray<Server>
): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    const probe = (mark: string) =>
      proxy.send(Arrays.makeBy(PROBES * clusters.length, (at) => routed(`${at}`, ["GET", mark])))
    const problem = problemIn(yield* ProbeKeys.during(clusters, probe), clusters.length)
    if (problem !== undefined) return yield* new CommandError({ message: problem })
  })

const problemIn = (marks: ReadonlyArray<Value>, clusters: number): string | undefined => {
  const error = marks.find(isError)
  if (error !== undefined) {
    return `the proxy does not reach all its clusters (${error.message}). Check that they are ` +
      "ready, and the passwords on both sides of the proxy"
  }
  if (marks.includes(null)) {
    return "the ring has a cluster that --clusters lacks. List one node of each, and do not put " +
      "the source into the ring"
  }
  const unused = Arrays.range(0, clusters - 1).find((at) => !marks.includes(`${at}`))
  return unused === undefined
    ? undefined
    : `address ${unused + 1} of --clusters is not behind the proxy, or its cluster is listed ` +
      "twice. List one node of each cluster in the ring"
}
