/**
 * The built program as a process, with its output and its exit code. Call `endAll` after each test
 * to end all processes.
 */
import type { ChildProcess } from "node:child_process"
import { spawn } from "node:child_process"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { createInterface } from "node:readline"

export const MAIN = join(import.meta.dirname, "../../dist/main.js")

export interface Ending {
  /** Null if it was ended by a signal. */
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

export interface Options {
  /** Added to the environment of this process. */
  readonly environment?: Readonly<Record<string, string>>
  readonly workingFolder?: string
  /** A script to run instead of the built program. */
  readonly script?: string | undefined
  /** A program to run instead of Node.js. */
  readonly command?: string
  /** A command that starts the process and becomes it, such as `nice`. */
  readonly before?: ReadonlyArray<string>
  /** The destination of its error output instead of `output`. A function gets each line. */
  readonly errors?: "inherit" | "ignore" | ((line: string, program: Program) => void)
}

/** Without the variables that control the tests, some of which the program would refuse. */
const inherited = () =>
  Object.fromEntries(
    Object.entries(process.env).filter(([name]) =>
      !/^RAFTCACHE_(\w+_(SEED|MINUTES|SERVERS|SCHEDULES)|REDIS_\w+)$/.test(name)
    )
  )

const running = new Set<Program>()

/** Ends all processes that a test has not ended itself. */
export const endAll = async (): Promise<void> => {
  await Promise.all([...running].map((program) => program.signal("SIGKILL")))
}

// For a run that is interrupted during a test.
process.once("exit", () => {
  for (const program of running) void program.signal("SIGKILL")
})

/** For scripts: without this, a signal would end them and leave their processes running. */
export const exitOnSignals = (): void => {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => process.exit(1))
}

export class Program {
  readonly ended: Promise<Ending>
  readonly #child: ChildProcess
  readonly #listeners = new Set<() => void>()
  #output = ""
  #standardOutput = ""
  #hasEnded = false

  /** Starts `raftcache` with these arguments. */
  constructor(words: ReadonlyArray<string>, options: Options = {}) {
    const { before = [], command, errors = "pipe", script = MAIN } = options
    if (command === undefined && !existsSync(script)) {
      throw new Error(`there is no ${script}: run "npm run build" first`)
    }
    const own = command === undefined ? [process.execPath, script] : [command]
    const [first, ...rest] = [...before, ...own, ...words]
    this.#child = spawn(first!, rest, {
      stdio: ["ignore", "pipe", typeof errors === "function" ? "pipe" : errors],
      env: { ...inherited(), ...options.environment },
      ...(options.workingFolder === undefined ? {} : { cwd: options.workingFolder })
    })
    running.add(this)
    this.#child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      this.#standardOutput += text
      this.#said(text)
    })
    const stderr = this.#child.stderr?.setEncoding("utf8")
    if (typeof errors === "function") {
      createInterface({ input: stderr! }).on("line", (line) => errors(line, this))
    } else stderr?.on("data", (text: string) => this.#said(text))
    // A command that cannot be started ends with a negative code.
    this.#child.once("error", ({ message }) => this.#said(message))
    this.ended = new Promise((resolve) =>
      // "close" instead of "exit", because then all output has arrived.
      this.#child.once("close", (code, signal) => {
        running.delete(this)
        this.#hasEnded = true
        this.#said("")
        resolve({ code, signal })
      })
    )
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** The program's output so far, from both streams. */
  get output(): string {
    return this.#output
  }

  get standardOutput(): string {
    return this.#standardOutput
  }

  /** Resolves when its whole output so far matches. Rejects if the process ends without a match. */
  said(pattern: RegExp): Promise<RegExpExecArray> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const found = pattern.exec(this.#output)
        if (found === null && !this.#hasEnded) return
        this.#listeners.delete(look)
        if (found !== null) resolve(found)
        else reject(new Error(`it ended without saying ${pattern}:\n${this.#output}`))
      }
      this.#listeners.add(look)
      look()
    })
  }

  /** Sends a signal, and resolves when the process has ended. */
  signal(signal: NodeJS.Signals): Promise<Ending> {
    this.#child.kill(signal)
    return this.ended
  }

  /** Closes the pipe of an output, as `head` does when it has read enough. */
  stopReading(output: "stdout" | "stderr" = "stdout"): void {
    this.#child[output]?.destroy()
  }

  /** Pauses the process until `resume`. Its sockets stay open. */
  pause(): void {
    this.#child.kill("SIGSTOP")
  }

  resume(): void {
    this.#child.kill("SIGCONT")
  }

  #said(text: string): void {
    this.#output += text
    for (const listener of this.#listeners) listener()
  }
}
