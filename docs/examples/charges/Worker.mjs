/** A worker that charges each open order, in two versions. Worker.test.mjs finds the wrong one. */
import { setTimeout as sleep } from "node:timers/promises"
import { connect } from "raftcache/promise"

/** Stands for a call of another service. */
const sendReceipt = () => sleep(200)

/** The bug: if the worker dies before the order is deleted, the next one charges it again. */
export const chargeThenDelete = async (cache, order) => {
  await cache.increment(`charges:${order}`)
  await sendReceipt(order)
  await cache.delete(order)
}

/** The fix: one transaction does both. A receipt may now be sent twice, which does no harm. */
export const chargeOnce = async (cache, order) => {
  await sendReceipt(order)
  await cache.transaction((tx) => {
    if (tx.get(order) === undefined) return
    tx.set(`charges:${order}`, String(Number(tx.get(`charges:${order}`) ?? 0) + 1))
    tx.delete(order)
  })
}

export const startWorker = async (url, charge) => {
  const cache = await connect({ at: url, wait: false })
  while (true) {
    try {
      for await (const order of cache.keys.withPrefix("order:")) await charge(cache, order)
    } catch (error) {
      if (error.code !== "Unavailable" && error.code !== "UnknownOutcome") throw error
    }
    await sleep(500)
  }
}
