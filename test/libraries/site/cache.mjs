import { nextCache } from "raftcache/next"
import { connect, open } from "raftcache/promise"

const { CACHE_AT: at, DATA: data, ID: id, MAX_WAIT = 3_000, NEAR, PEERS: peers } = process.env

export default nextCache(
  () => peers ? open({ id, peers, data }) : connect({ at, wait: false, ...NEAR && { near: {} } }),
  { maxWait: Number(MAX_WAIT) }
)
