/** The flags of a node for TLS. One set of files serves its Redis server and `--join`. */
import { Effect } from "effect"
import * as TlsFiles from "../live/tls/TlsFiles.ts"
import type { ServerTls } from "../live/tls/TlsOptions.ts"
import * as ClientTls from "../redis/tls/ClientTls.ts"
import * as CommandFlags from "./CommandFlags.ts"
import * as Flags from "./Flags.ts"

export interface Tls {
  readonly server?: ServerTls
  readonly client?: TlsFiles.Files
}

/** Checks the files, too: before the node has made its data folder, or has joined a cluster. */
export const read = (
  source: Flags.Given,
  joins: boolean
): Effect.Effect<Tls, Flags.UsageError> =>
  Effect.gen(function*() {
    const { caFile, ...own } = yield* Flags.read(CommandFlags.ofTls, source)
    const client = { caFile, certFile: own.certFile, keyFile: own.keyFile }
    const usage = Effect.mapError((message: string) => new Flags.UsageError({ message }))
    const isClear = Object.values(own).every((value) => value === undefined)
    if (isClear && caFile === undefined) return {}
    if (isClear && joins) return yield* Effect.as(usage(TlsFiles.read(client)), { client })
    // `ClientTls.read` refuses a missing certificate or key.
    const server = { ...own, caFile } as ServerTls
    return yield* Effect.as(usage(ClientTls.read(server)), { client, server })
  })
