/** The options of a client: of `connect`, and of `layerClient` for Effect 3 and 4. */
import type { ReadMode } from "./Data.js"

/** `D` is what an entrance takes as a duration, and `S` as a secret. */
export interface Connection<D, S = string> {
  /**
   * Where members serve Redis clients: `host:port`, or a URL such as
   * `rediss://user:password@host:port`. Several, in an array or with commas, let the client start
   * while one is down. It learns the other members by itself.
   */
  readonly at: S | ReadonlyArray<S>
  /** Default `"default"`. The user and the password of a URL take precedence. */
  readonly user?: string | undefined
  readonly password?: S | undefined
  /** The paths of PEM files. The option makes the client use TLS, as does `rediss://`. */
  readonly tls?: {
    /** The authorities by which the client verifies the nodes. Default: those of Node.js. */
    readonly caFile?: string | undefined
    /** The certificate that the client shows, if the nodes ask for one. */
    readonly certFile?: string | undefined
    /** The private key of that certificate. */
    readonly keyFile?: string | undefined
  } | undefined
  /** How current the result of a read must be. Default `linearizable`. */
  readonly reads?: ReadMode | undefined
  /** Time limit for a request, and for connecting. Default 5 seconds. */
  readonly requestTimeout?: D | undefined
}
