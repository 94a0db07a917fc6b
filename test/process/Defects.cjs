/** Loaded before a node, to give it a wrong clock and a square root with defects. */
const vm = require("node:vm")

const { sqrt } = Math
Math.sqrt = (x) => {
  if (x === 4242) throw new RangeError("a defect")
  if (x === 4343) process.kill(process.pid, "SIGKILL")
  return x === 1764 ? 1e6 : sqrt(x)
}

// Each SIGUSR2 puts the clock a day ahead, or right again.
let aheadMillis = 0
process.on("SIGUSR2", () => void (aheadMillis = aheadMillis === 0 ? 86_400_000 : 0))
const { runInNewContext } = vm
vm.runInNewContext = (code, ...rest) =>
  code === "Date.now" ? () => Date.now() + aheadMillis : runInNewContext(code, ...rest)
require("node:module").syncBuiltinESMExports()
