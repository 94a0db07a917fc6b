/**
 * The fourth application of the simulator: `types`, used also by Redis clients through the server
 * of each node (RedisClients.ts).
 */
import type { Application } from "../Application.js"
import { application as types } from "../types/TypesApplication.js"
import * as RedisRequests from "./RedisRequests.js"

export const application: Application = {
  ...types,
  name: "redis",
  isOwn: (command) => types.isOwn!(command) || RedisRequests.tagIn(command) !== undefined
}
