/**
 * The fourth application of the simulator: `types`, used also by Redis clients through the server
 * of each node (RedisClients.ts).
 */
import type { Application } from "../Application.ts"
import { application as types } from "../types/TypesApplication.ts"
import * as RedisRequests from "./RedisRequests.ts"

export const application: Application = {
  ...types,
  name: "redis",
  isOwn: (command) => types.isOwn!(command) || RedisRequests.tagIn(command) !== undefined
}
