/** Keeps the last output of a process that may exit at its start. It is still printed. */
import fs from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import { format } from "node:util"
import type { Route } from "./Routing.ts"

/** Maximum number of characters that are kept in all, and from the beginning of each write. */
const OUTPUT_CHARACTERS = 2_000
const WRITE_CHARACTERS = 1_000

const OUTPUTS: ReadonlyArray<unknown> = [1, 2]

const textOf = (data: unknown): string =>
  String(ArrayBuffer.isView(data) ? Buffer.from(data as Uint8Array) : data)

/** The functions that print call each other. */
let isPrinting = false

/** Undefined once they have been replaced. */
let unused: Route | undefined

export const prepare = (route: Route): void => void (unused = route)

/** Called only after an exit, because Jest would name this file as each log's origin. */
export const startKeeping = (): void => {
  const route = unused
  if (route === undefined) return
  unused = undefined
  const keep = (target: object, name: string, printed: (given: Array<unknown>) => string): void =>
    route(target, name, (own, given: Array<unknown>, original) => {
      if (isPrinting) return original()
      isPrinting = true
      try {
        const text = printed(given)
        const head = text.length > WRITE_CHARACTERS ? `${text.slice(0, WRITE_CHARACTERS)}\n` : text
        own.output = (own.output + head).slice(-OUTPUT_CHARACTERS)
        return original()
      } finally {
        isPrinting = false
      }
    })
  // The console of a test runner does not write to the streams of `process`.
  for (const name of ["debug", "error", "info", "log", "warn"]) {
    keep(console, name, (given) => `${format(...given)}\n`)
  }
  // winston writes to the streams of the console.
  const { _stderr = process.stderr, _stdout = process.stdout } = Object(console)
  for (const stream of new Set([process.stdout, process.stderr, _stdout, _stderr])) {
    keep(stream, "write", ([data]) => textOf(data))
  }
  keep(fs, "writeSync", ([file, data]) => OUTPUTS.includes(file) ? textOf(data) : "")
  syncBuiltinESMExports()
}
