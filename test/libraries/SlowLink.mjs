/** One node behind a slow link, for our stores and for those that they replace. */
import { connect } from "raftcache/promise"
import { createClient } from "redis"
import { afterAll } from "vitest"
import * as PseudoRandom from "../../src/base/PseudoRandom.ts"
import { cleanUp, Cluster, freePorts } from "../process/Cluster.ts"
import { relay } from "../process/Relay.ts"
import { closing } from "./Failover.mjs"

const CALLS = 60

/** The returned function makes a link that takes `delayMillis` in each direction. */
export const sharedNode = () => {
  const complete = Cluster.shared({ size: 1 })
  afterAll(cleanUp)
  return async (delayMillis = 5) => {
    const [{ nodes: [node] }, [port]] = [await complete(), await freePorts(1)]
    await relay(port, node.address, delayMillis)
    const url = `redis://127.0.0.1:${port}`
    return {
      url,
      cache: async (options) =>
        closing(await connect({ at: url, requestTimeout: "1m", log: () => {}, ...options })),
      client: () => closing(createClient({ url }), (client) => client.destroy()).connect()
    }
  }
}

/**
 * Makes the calls that a seed picks, and awaits only some of them. Those of `alone` take several
 * requests in the other store, which keeps no order for them. Returns a line for each result.
 */
export const sequence = async (seed, calls, alone) => {
  const draw = PseudoRandom.from(seed)
  const pick = (list) => list[draw(list.length)]
  const lines = []
  for (let step = 0; step < CALLS; step++) {
    const isAlone = draw(12) === 0
    const [name, call] = pick(Object.entries(isAlone ? alone : calls))
    if (isAlone) await Promise.all(lines)
    lines.push(call(pick, step).then((result) => `${name} ${JSON.stringify(result ?? null)}`))
    if (isAlone || draw(4) === 0) await lines.at(isAlone ? -1 : -1 - draw(3))
  }
  return Promise.all(lines)
}
