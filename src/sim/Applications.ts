/** The applications that come with the simulator, by the names that scenarios give them. */
import type { Application } from "./Application.js"
import { application as cache } from "./cache/CacheApplication.js"
import { application as clients } from "./clients/ClientsApplication.js"
import type { ApplicationName } from "./faults/Scenario.js"
import { application as redis } from "./redis/RedisApplication.js"
import { application as types } from "./types/TypesApplication.js"

export const byName: Readonly<Record<ApplicationName, Application>> = {
  cache,
  types,
  clients,
  redis
}
