/**
 * External programs, and features that only some machines have. A test that cannot run on this
 * machine prints a warning and is skipped.
 */
import type { TestContext } from "vitest"
import type { Name } from "../Installed.ts"
import { isInstalled } from "../Installed.ts"
import { Program } from "./Program.ts"

export const skip = (context: TestContext, why: string): never => {
  console.warn(`SKIPPED: ${context.task.name}: ${why}`)
  return context.skip(why)
}

/** Skips the test unless the program is installed. */
export const need = (context: TestContext, program: Name): void => {
  if (!isInstalled(program)) context.skip(`${program} is not installed`)
}

export interface Ran {
  readonly code: number | null
  /** The output of both streams. */
  readonly output: string
}

/**
 * Runs a program until it ends. Asynchronous, so that the test can read the output of other
 * processes.
 */
export const run = async (command: string, words: ReadonlyArray<string>): Promise<Ran> => {
  const program = new Program(words, { command })
  const { code } = await program.ended
  return { code, output: program.output }
}
