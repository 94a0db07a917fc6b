/** `node:http` runs as it is on simulated sockets. This replaces what all processes would share. */
import http from "node:http"
import type { SimProcess } from "../SimProcess.ts"
import * as Assumptions from "./Assumptions.ts"
import { fetchIn } from "./Fetch.ts"
import * as NodeInternals from "./NodeInternals.ts"
import type { Route } from "./Routing.ts"

/** As `http.globalAgent` has them. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 5_000 }

const agents = new WeakMap<SimProcess, http.Agent>()

export const replace = (route: Route): void => {
  route(globalThis, "fetch", fetchIn)
  Assumptions.guard(route, http.globalAgent, "getName", "HTTP agents")
  NodeInternals.routeAgent(route, (process) => {
    if (!agents.has(process)) agents.set(process, new http.Agent(AGENT_OPTIONS))
    return agents.get(process)!
  })
  route(http.ServerResponse.prototype, "writeHead", (_, __, original, it: http.ServerResponse) => {
    // Node.js would take this header from the real clock.
    it.sendDate = false
    return original()
  })
}
