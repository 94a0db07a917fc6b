import { nextCache } from "raftcache/next"
import { connect } from "raftcache/promise"

export default nextCache(() => connect({ at: process.env.CACHE_AT, wait: false }), {
  prefix: process.env.PREFIX,
  maxWait: Number(process.env.MAX_WAIT ?? 3_000),
  onError: (error, { key }) => console.log(`onError ${key}: ${error.message}`)
})
