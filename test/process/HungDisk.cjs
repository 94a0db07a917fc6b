/** Loaded before a node. After SIGUSR2, no fsync of its log ends, until the next SIGUSR2. */
const FileSystem = require("node:fs")

const { fdatasync } = FileSystem
let held

FileSystem.fdatasync = (...given) => {
  if (held === undefined) fdatasync(...given)
  else if (held.push(given) === 1) console.log("the disk hangs")
}
require("node:module").syncBuiltinESMExports()

process.on("SIGUSR2", () => {
  const resumed = held
  held = resumed === undefined ? [] : undefined
  for (const given of resumed ?? []) fdatasync(...given)
})
