import { connect } from "raftcache/promise"

const starts: number = await (await connect({ at: "127.0.0.1:6379" })).increment("starts")
throw new Error(`start ${starts}`)
