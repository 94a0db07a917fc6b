/**
 * Recognizes that a simulated program waits for the real world, by the type of the resource
 * (node:async_hooks) that it has created, and finds the line of the program.
 */
import { fileURLToPath } from "node:url"

const AWAITED: ReadonlyArray<readonly [RegExp, string]> = [
  [/^(FS|FILEHANDLE|STATWATCHER|DIRHANDLE)/, "a file"],
  [/^(TCP|PIPE(CONNECT|SERVER)|UDP|TLS|HTTP)/, "a connection"],
  [/^(GETADDRINFO|GETNAMEINFO|QUERY|DNS)/, "a name lookup"],
  [/^PROCESSWRAP/, "another process"],
  [/^WORKER/, "another thread"]
]

/** What a program that creates such a resource waits for, if it is sure to wait. */
export const awaitedBy = (type: string): string | undefined =>
  AWAITED.find(([pattern]) => pattern.test(type))?.[1]

/** The longest delay of a timer of Node.js. `runMain` of Effect keeps a process alive with it. */
export const NEVER_MILLIS = 2 ** 31 - 1

const OWN_URL = new URL("..", import.meta.url)
const OWN_PATH = fileURLToPath(OWN_URL)

/**
 * A stack trace has URLs for ES modules, paths for CommonJS, and paths with slashes under vitest.
 * They differ on Windows, and if the name of a folder has a space.
 */
const OWN_FOLDER = [OWN_URL.href, OWN_PATH, OWN_PATH.replaceAll("\\", "/")]

/** Maximum number of lines of a stack trace that are searched for a line of the program. */
const TRACE_LINES = 50

/** The lines of a stack trace, without those of Node.js. */
export const linesOf = (stack: string): ReadonlyArray<string> =>
  stack.split("\n").map((line) => line.trim())
    .filter((line) => /:\d+:\d+\)?$/.test(line) && !/[ (]node:/.test(line))

/** Captures the stack above the call of `callee`. Returns a function that gives `linesOf` it. */
export const captureCallers = (
  callee?: (...given: Array<never>) => unknown
): (() => ReadonlyArray<string>) & { readonly stack: () => string } => {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = TRACE_LINES
  const error = new Error()
  Error.captureStackTrace(error, callee)
  Error.stackTraceLimit = stackTraceLimit
  const stack = (): string => error.stack ?? ""
  return Object.assign(() => linesOf(stack()), { stack })
}

export const isOfRaftcache = (line: string): boolean =>
  OWN_FOLDER.some((spelling) => line.includes(spelling))

/** The first line of the program or test, or else that of a library. */
export const programLine = (callers: ReadonlyArray<string>): string => {
  const others = callers.filter((line) => !isOfRaftcache(line))
  return others.find((line) => !line.includes("node_modules")) ?? others[0] ?? "at an unknown line"
}

export const currentLine = (): string => programLine(captureCallers()())
