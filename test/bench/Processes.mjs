/**
 * The processes of a benchmark. They are started as those of the tests (test/process), and they end
 * with the benchmark, which also removes their temporary folders.
 */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs"
import { delimiter, join, resolve } from "node:path"
import { eventually } from "../process/Eventually.ts"
import { exitOnSignals, Program } from "../process/Program.ts"
import { RespClient } from "../process/RespClient.ts"

export { authority } from "../live/Certificates.ts"
export { Cluster, freePorts, Node, temporaryFolder } from "../process/Cluster.ts"
export { APIS, startEmbedded } from "../process/Embedded.ts"
export { eventually } from "../process/Eventually.ts"
export { MAIN, Program } from "../process/Program.ts"
export { RespClient } from "../process/RespClient.ts"

exitOnSignals()

export const isInstalled = (program) =>
  process.env.PATH.split(delimiter).some((folder) => existsSync(resolve(folder, program)))

/** Ends the benchmark unless these programs are installed. Call it before anything takes time. */
export const need = (...programs) => {
  const missing = programs.filter((program) => !isInstalled(program))
  for (const program of missing) {
    console.error(`This benchmark needs ${program}, which is not on the PATH. Install it.`)
  }
  if (missing.length > 0) process.exit(1)
}

/** Whether there is this program to compare with. Says so if there is not. */
export const comparesWith = (program) => {
  if (!isInstalled(program)) console.log(`no comparison: ${program} is not installed`)
  return isInstalled(program)
}

/** Starts another program than raftcache. `errors` is the destination of its error output. */
export const start = (command, words, errors = "inherit") => {
  need(command)
  return new Program(words, { command, errors })
}

/** Converts names and values to command-line arguments. */
export const flags = (values) =>
  Object.entries(values).flatMap(([name, value]) => [`--${name}`, String(value)])

/** Runs a program until it ends. Returns its standard output. */
export const run = async (command, words) => {
  need(command)
  const program = new Program(words.map(String), { command })
  const { code } = await program.ended
  if (code !== 0) throw new Error(`${command} ${words.join(" ")} failed:\n${program.output}`)
  return program.standardOutput
}

/** Returns the output of a program, or undefined if it fails or is not installed. */
export const ask = async (program, words) =>
  isInstalled(program) ? run(program, words).catch(() => undefined) : undefined

/** Waits until a server accepts connections. */
export const untilListening = async (port) => {
  const client = await eventually(() => RespClient.connect(port).catch(() => undefined))
  client.close()
}

/** A number from a file about the process. Linux only. */
const figureOf = ({ pid }, file, name) =>
  Number(
    new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(readFileSync(`/proc/${pid}/${file}`, "utf8"))[1]
  )

/** Resident memory in bytes. */
export const memoryOf = (program) => 1024 * figureOf(program, "status", "VmRSS")

/** The most resident memory since the last call, in bytes. */
export const takePeak = (program) => {
  const bytes = 1024 * figureOf(program, "status", "VmHWM")
  writeFileSync(`/proc/${program.pid}/clear_refs`, "5")
  return bytes
}

/** All bytes that the process has written to disks. */
export const writtenBy = (program) => figureOf(program, "io", "write_bytes")

/** The size of a node's folder in bytes. A file may be removed meanwhile. */
export const diskOf = ({ folder }) =>
  readdirSync(folder).reduce(
    (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
    0
  )

/** Processor time of the threads of a process in seconds, or NaN if the system has no `/proc`. */
export const processorSeconds = ({ pid }) => {
  try {
    const nanosOf = (task) => parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, "utf8"))
    return readdirSync(`/proc/${pid}/task`).reduce((sum, task) => sum + nanosOf(task), 0) / 1e9
  } catch {
    return NaN
  }
}
