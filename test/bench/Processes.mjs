/**
 * The processes of a benchmark. They are started as those of the tests (test/process), and they end
 * with the benchmark, which also removes their temporary folders.
 */
import { buildSync } from "esbuild"
import { readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"

const HARNESS = new URL("../process/", import.meta.url)

// Node.js 20 cannot load TypeScript.
const { outputFiles: [bundle] } = buildSync({
  stdin: {
    contents: ["Cluster", "Embedded", "Eventually", "Program", "RespClient", "../live/Certificates"]
      .map((name) => `export * from "./${name}.js"`).join("\n"),
    resolveDir: fileURLToPath(HARNESS)
  },
  define: { "import.meta.url": JSON.stringify(HARNESS) },
  // Stack traces show this name instead of the whole text.
  footer: { js: "//# sourceURL=test/process" },
  bundle: true,
  platform: "node",
  format: "esm",
  write: false
})
const harness = await import(`data:text/javascript,${encodeURIComponent(bundle.text)}`)
harness.exitOnSignals()

export const {
  APIS,
  authority,
  Cluster,
  eventually,
  freePorts,
  MAIN,
  RespClient,
  startEmbedded,
  temporaryFolder
} = harness

/** Starts another program than raftcache. `errors` is the destination of its error output. */
export const start = (command, words, errors = "inherit") =>
  new harness.Program(words, { command, errors })

/** Converts names and values to command-line arguments. */
export const flags = (values) =>
  Object.entries(values).flatMap(([name, value]) => [`--${name}`, String(value)])

/** Runs a program until it ends. Returns its standard output. */
export const run = async (command, words) => {
  const program = new harness.Program(words.map(String), { command })
  const { code } = await program.ended
  if (code !== 0) throw new Error(`${command} ${words.join(" ")} failed:\n${program.output}`)
  return program.standardOutput
}

/** Returns the output of a program with these arguments, or undefined if it is not installed. */
export const ask = (program, words) => run(program, words).catch(() => undefined)

/** Waits until a server accepts connections. */
export const untilListening = async (port) => {
  const client = await eventually(() => RespClient.connect(port).catch(() => undefined))
  client.close()
}

/** Resident memory in bytes. Linux only. */
export const memoryOf = ({ pid }) => {
  const status = readFileSync(`/proc/${pid}/status`, "utf8")
  return 1024 * Number(/^VmRSS:\s+(\d+)/m.exec(status)[1])
}

const TICKS_PER_SECOND = 100

/** Processor time of a process in seconds, or NaN if the system has no `/proc`. */
export const processorSeconds = ({ pid }) => {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ")
    return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND
  } catch {
    return NaN
  }
}
