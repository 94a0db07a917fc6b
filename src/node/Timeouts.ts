/** The timeouts of a node, in a file of their own so that its options load without the node. */
import { REQUEST_TIMEOUT_MILLIS } from "../service/RequestRules.ts"

export const defaults = {
  electionTimeoutMillis: 300,
  heartbeatMillis: 50,
  requestTimeoutMillis: REQUEST_TIMEOUT_MILLIS
} as const
