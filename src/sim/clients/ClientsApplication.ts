/**
 * The third application of the simulator: `types`, used also by processes that are no members and
 * reach the cluster as clients (Fleet.ts).
 */
import type { Application } from "../Application.ts"
import { query } from "../cache/CacheDraws.ts"
import { application as types } from "../types/TypesApplication.ts"

export const application: Application = {
  ...types,
  name: "clients",
  // Nothing but the clients may change their counter (Counter.ts).
  request: (id, draw) => {
    const request = types.request(id, draw)
    return /flush(all|db)|swapdb/.test(types.describe(request)) ? query("dbsize") : request
  }
}
