const Queue = require("bull")
const express = require("express")

// Bull 3 reads its Lua scripts from a folder.
const reports = new Queue("reports", process.env.REDIS_URL).on("error", () => {})
reports.process(async () => {}).catch(() => process.exit(1))
process.on("unhandledRejection", () => process.exit(1))

express()
  .use(express.static(__dirname))
  .get("/", async (_, response) => {
    await reports.add({})
    response.sendFile(__filename)
  })
  .listen(process.env.PORT)
