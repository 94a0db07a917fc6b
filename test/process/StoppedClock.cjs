/** Loaded before a node. While the file `CLOCK_FILE` has a time, the wall clock stands at it. */
const { readFileSync } = require("node:fs")
const vm = require("node:vm")

const now = () => Number(readFileSync(process.env.CLOCK_FILE, "utf8")) || Date.now()

const { runInNewContext } = vm
vm.runInNewContext = (code, ...rest) => code === "Date.now" ? now : runInNewContext(code, ...rest)
require("node:module").syncBuiltinESMExports()
