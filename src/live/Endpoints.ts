/** The addresses of a node's Redis port (service/Endpoints.ts), as texts and for a single node. */
import { Layer, Result } from "effect"
import type { Endpoint } from "../service/Endpoints.ts"
import { alone, Endpoints } from "../service/Endpoints.ts"
import * as Members from "../service/Members.ts"

export const layerAlone: Layer.Layer<Endpoints> = Layer.sync(Endpoints, alone)

/**
 * A host name or an IP address. Spaces and line breaks must not occur, because clients receive the
 * host within a line of text. 253 is the maximum length of a host name.
 */
const HOST = /^[A-Za-z0-9._:-]{1,253}$/

/** Parses the address that a peer has sent. Undefined if it is not valid. */
export const parse = (text: string): Endpoint | undefined => {
  const address = Result.getOrUndefined(Members.parseAddress(text))
  return address !== undefined && HOST.test(address.host) ? address : undefined
}

/** Whether `host` is a wildcard address, to which clients cannot connect. */
export const isWildcard = (host: string): boolean => host === "0.0.0.0" || host === "::"
