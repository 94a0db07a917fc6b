const Redis = require("ioredis")
const redis = new Redis(process.env.REDIS_URL).on("error", () => {})
setInterval(async () => {
  try {
    if (await redis.set("turn", "1", "PX", 900, "NX")) await redis.incr("done")
  } catch (error) {
    console.log(error.message)
  }
}, 1000)
