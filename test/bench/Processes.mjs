/**
 * Starts the processes of a benchmark, and ends them when it ends.
 */
import { execFile, spawn } from "node:child_process"
import { randomInt } from "node:crypto"
import { readFileSync } from "node:fs"
import { connect, createServer } from "node:net"
import { createInterface } from "node:readline"
import { promisify } from "node:util"

const running = new Set()

process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL")
})
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1))

/**
 * Starts a process. `ended` resolves when it has ended. `errors` is the destination of its error
 * output: "inherit", "ignore", or a function that is called with each line.
 */
export const start = (program, words, errors = "inherit") => {
  const isRead = typeof errors === "function"
  const child = spawn(program, words, { stdio: ["ignore", "ignore", isRead ? "pipe" : errors] })
  if (isRead) createInterface({ input: child.stderr }).on("line", errors)
  running.add(child)
  const ended = new Promise((resolve) => {
    child.once("error", resolve)
    child.once("exit", resolve)
  })
  void ended.then(() => running.delete(child))
  return {
    pid: child.pid,
    ended,
    end: (signal) => {
      child.kill(signal)
      return ended
    }
  }
}

/** Converts names and values to command-line arguments. */
export const flags = (values) =>
  Object.entries(values).flatMap(([name, value]) => [`--${name}`, String(value)])

/** Runs a program until it ends. Returns its standard output. */
export const run = async (program, words) => {
  const { stdout } = await promisify(execFile)(program, words.map(String))
  return stdout
}

/** Returns the output of a program with these arguments, or undefined if it is not installed. */
export const ask = (program, words) => run(program, words).catch(() => undefined)

/**
 * Below those that the system gives to whoever connects somewhere: one of these might take the port
 * of a node that is down.
 */
const PORTS_FROM = 20_000
const PORTS_COUNT = 10_000

let nextPort = randomInt(PORTS_COUNT)

const isFree = (port) =>
  new Promise((resolve) => {
    const server = createServer()
    server.once("error", () => resolve(false))
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)))
  })

/** Ports that nobody listens on. */
export const freePorts = async (count) => {
  const ports = []
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === PORTS_COUNT) throw new Error(`no ${count} ports are free`)
    const port = PORTS_FROM + nextPort++ % PORTS_COUNT
    if (await isFree(port)) ports.push(port)
  }
  return ports
}

/** Repeats the request until the result is not undefined. */
export const eventually = async (question) => {
  const endAt = performance.now() + 30_000
  while (performance.now() < endAt) {
    const answer = await question()
    if (answer !== undefined) return answer
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  throw new Error("no result after 30 seconds")
}

/** Waits until a server accepts connections. */
export const untilListening = (port) =>
  eventually(() =>
    new Promise((resolve) => {
      const socket = connect({ host: "127.0.0.1", port })
      socket.once("error", () => resolve(undefined))
      socket.once("connect", () => {
        socket.destroy()
        resolve(true)
      })
    })
  )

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
