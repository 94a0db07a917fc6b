/**
 * A rate limiter that any number of servers share: each client may send `LIMIT` requests in each
 * window of time. It is the one in the Redis documentation of INCR.
 *
 *   node docs/examples/limiter.mjs redis://127.0.0.1:6379,redis://127.0.0.1:6380
 *
 * Run it several times at once: the processes share the limit. It checks that no window exceeds the
 * limit, whatever is killed meanwhile.
 */
import { connect } from "./connect.mjs"
import { end, untilInterrupted } from "./demonstrate.mjs"

const WINDOW_SECONDS = 1
const LIMIT = 50

/** One script, because a counter without an expiration would never be deleted. */
const COUNT = `local count = redis.call("INCR", KEYS[1])
redis.call("EXPIRE", KEYS[1], ARGV[1])
return count`

export class RateLimiter {
  #redis

  constructor(redis) {
    this.#redis = redis
  }

  /** Whether `client` may send one more request in this window. */
  async allows(client, window) {
    const key = `limit:${client}:${window}`
    const count = await this.#redis.eval(COUNT, 1, key, 10 * WINDOW_SECONDS)
    return count <= LIMIT
  }
}

const redis = connect(process.argv[2])
const limiter = new RateLimiter(redis)

/** Number of allowed requests, by window. */
const allowed = new Map()
let denied = 0

await untilInterrupted("requests", async () => {
  const window = Math.floor(Date.now() / 1_000 / WINDOW_SECONDS)
  // Deny the request if the limiter fails. If a reply is lost, the request may be counted twice,
  // which also allows fewer requests, not more.
  const isAllowed = await limiter.allows("ann", window).catch(() => false)
  if (isAllowed) allowed.set(window, (allowed.get(window) ?? 0) + 1)
  else denied += 1
})

for (const [window, count] of allowed) console.log(`window ${window}: ${count} let through`)
const most = Math.max(...allowed.values())
end(
  most <= LIMIT,
  `at most ${most} of ${LIMIT} let through in ${allowed.size} windows, ${denied} denied`
)
