/** The applications that come with the simulator, by the names that scenarios give them. */
import type { Application } from "./Application.ts"
import { application as cache } from "./cache/CacheApplication.ts"
import { application as clients } from "./clients/ClientsApplication.ts"
import type { ApplicationName } from "./faults/Scenario.ts"
import { application as redis } from "./redis/RedisApplication.ts"
import { application as types } from "./types/TypesApplication.ts"

export const byName: Readonly<Record<ApplicationName, Application>> = {
  cache,
  types,
  clients,
  redis
}
