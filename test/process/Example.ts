/** A running program of docs/examples. */
import { join } from "node:path"
import { assert } from "vitest"
import { Program } from "./Program.ts"

/** Work of a program before and after a kill. It prints its progress every twenty steps. */
const A_WHILE = 20

export const pathOf = (name: string): string =>
  join(import.meta.dirname, `../../docs/examples/${name}.mjs`)

export class Example {
  readonly #program: Program

  constructor(script: string, ports: ReadonlyArray<number>, ...more: ReadonlyArray<string>) {
    const addresses = ports.map((port) => `redis://127.0.0.1:${port}`).join(",")
    this.#program = new Program([addresses, ...more], { script })
  }

  /** Resolves when it has made some progress. */
  async more(): Promise<void> {
    const counts = this.#program.output.match(/^\d+(?= )/gm)
    await this.#program.said(new RegExp(`^${Number(counts?.at(-1) ?? 0) + A_WHILE} `, "m"))
  }

  /** Lets the program finish, and returns its output. */
  async end(): Promise<string> {
    const { code } = await this.#program.signal("SIGINT")
    const { output } = this.#program
    assert.strictEqual(code, 0, output)
    assert.match(output, /^right: /m)
    return output
  }
}
