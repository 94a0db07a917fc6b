/** Loaded before a node. Its calls of the system fail, from the start or from a SIGUSR2 on. */
const OperatingSystem = require("node:os")
const FileSystem = require("node:fs")
const ChildProcess = require("node:child_process")
const V8 = require("node:v8")

let isFailing = process.env.FAILING === "always"
process.on("SIGUSR2", () => {
  isFailing = true
  console.error("the measurements fail")
})

const fail = (owner, name, concerns = () => true) => {
  const call = owner[name]
  owner[name] = Object.assign((...given) => {
    if (!isFailing || !concerns(...given)) return call(...given)
    throw Object.assign(new Error(`EMFILE: too many open files, ${name}`), { code: "EMFILE" })
  }, call)
}

const isOfSystem = (path) => /^\/(proc|sys)\//.test(path)

fail(process.memoryUsage, "rss")
for (const name of ["memoryUsage", "cpuUsage", "constrainedMemory"]) fail(process, name)
for (const name of ["getHeapStatistics", "getHeapSpaceStatistics"]) fail(V8, name)
for (const name of ["readFileSync", "readdirSync"]) fail(FileSystem, name, isOfSystem)
fail(FileSystem, "statfsSync")
fail(OperatingSystem, "totalmem")
fail(ChildProcess, "spawn")
require("node:module").syncBuiltinESMExports()
