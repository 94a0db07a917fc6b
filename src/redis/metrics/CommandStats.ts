/**
 * Counts requests by command and error replies by code, since the start of the server or the last
 * CONFIG RESETSTAT. Counting a request allocates nothing, except for the first of its command.
 */
import { Histogram } from "../../base/Histogram.ts"

/** Maximum number of error codes that are counted apart. Further ones count as `OTHER_CODE`. */
export const CODES_LIMIT = 128

const OTHER_CODE = "OTHER"

/** The first word of an error, if it has the form of a code. */
const CODE = /^[A-Z]{1,32}(?= |$)/

export class Calls {
  /** From parsing a request to writing its reply. Has all requests that were not rejected. */
  readonly durations = new Histogram()
  /** Requests that were refused before they were started. */
  rejected = 0
  /** Requests that were started, and answered with an error. */
  failed = 0
}

export class CommandStats {
  /** By the name of a command of this server, never by a name that a client has made up. */
  readonly commands = new Map<string, Calls>()
  readonly errors = new Map<string, number>()

  /** `micros` is an integer, because V8 would allocate a fraction on the heap to pass it. */
  answered(name: string, micros: number, hasFailed: boolean): void {
    const calls = this.#callsOf(name)
    calls.durations.add(micros)
    if (hasFailed) calls.failed++
  }

  rejected(name: string): void {
    this.#callsOf(name).rejected++
  }

  countError(text: string): void {
    const { errors } = this
    const own = CODE.exec(text)?.[0] ?? OTHER_CODE
    const code = errors.has(own) || errors.size < CODES_LIMIT ? own : OTHER_CODE
    errors.set(code, (errors.get(code) ?? 0) + 1)
  }

  reset(): void {
    this.commands.clear()
    this.errors.clear()
  }

  #callsOf(name: string): Calls {
    let calls = this.commands.get(name)
    if (calls === undefined) this.commands.set(name, calls = new Calls())
    return calls
  }
}
