/**
 * The libraries of FUNCTION LOAD, and the functions that they have registered. The table is
 * replicated. It holds no value of Lua: each call makes those anew (scripts/Library.ts).
 */
import * as Fields from "../../base/bytes/Fields.ts"
import { sha1 } from "../../base/bytes/Sha1.ts"
import { LIBRARY } from "../values/SnapshotKind.ts"

/** Maximum size of all libraries (`sizeOf`). Their dump fits into one argument of a request. */
export const LIMIT_BYTES = 4 * 1024 * 1024

/** What each library and each function counts besides its texts. */
export const OVERHEAD_BYTES = 256

export interface LibraryFunction {
  readonly name: string
  readonly description: string | undefined
  readonly flags: ReadonlySet<string>
}

export interface Library {
  readonly name: string
  readonly text: string
  /** The SHA-1 of the text. */
  readonly sha: string
  readonly functions: ReadonlyArray<LibraryFunction>
}

export interface Found extends LibraryFunction {
  readonly library: Library
}

/** Whether libraries that exist are an error, are replaced, or are all deleted first. */
export type Policy = "append" | "replace" | "flush"

export const FULL =
  `ERR the libraries would have more than ${LIMIT_BYTES} bytes together. Remove some ` +
  "with FUNCTION DELETE"

const sizeOf = ({ functions, text }: Library): number =>
  functions.reduce(
    (sum, { description = "", name }) => sum + name.length + description.length + OVERHEAD_BYTES,
    text.length + OVERHEAD_BYTES
  )

export class LibraryTable {
  readonly #libraries = new Map<string, Library>()
  /** As in Redis, the names of functions ignore case, and those of libraries do not. */
  readonly #functions = new Map<string, Found>()
  #bytes = 0

  get size(): number {
    return this.#libraries.size
  }

  get functionCount(): number {
    return this.#functions.size
  }

  get sizeBytes(): number {
    return this.#bytes
  }

  /** The libraries of this moment, in the order in which they were loaded. */
  all(): ReadonlyArray<Library> {
    return [...this.#libraries.values()]
  }

  has(name: string): boolean {
    return this.#libraries.has(name)
  }

  find(functionName: string): Found | undefined {
    return this.#functions.get(functionName.toLowerCase())
  }

  /** Adds libraries that have no name in common. Or adds none, and returns the error to reply. */
  add(libraries: ReadonlyArray<Library>, policy: Policy): string | undefined {
    const leaving = new Set(
      policy === "flush"
        ? this.all()
        : libraries.flatMap(({ name }) => this.#libraries.get(name) ?? [])
    )
    let bytes = this.#bytes
    for (const library of leaving) {
      if (policy === "append") return `ERR Library ${library.name} already exists`
      bytes -= sizeOf(library)
    }
    for (const library of libraries) {
      bytes += sizeOf(library)
      for (const { name } of library.functions) {
        const owner = this.find(name)?.library
        if (owner !== undefined && !leaving.has(owner)) return `ERR Function ${name} already exists`
      }
    }
    if (bytes > LIMIT_BYTES) return FULL
    for (const { name } of leaving) this.delete(name)
    for (const library of libraries) this.#link(library)
    return undefined
  }

  /** Returns whether the library existed. */
  delete(name: string): boolean {
    const library = this.#libraries.get(name)
    if (library === undefined) return false
    for (const each of library.functions) this.#functions.delete(each.name.toLowerCase())
    this.#bytes -= sizeOf(library)
    return this.#libraries.delete(name)
  }

  /** Adds the snapshot part in `bytes[from, to)`, which `encode` has made. */
  restore(bytes: Uint8Array, from: number, to: number): void {
    const reader = new Fields.Reader(bytes, from, to)
    const [name, text] = [reader.text(), reader.text()]
    const functions: Array<LibraryFunction> = []
    while (reader.isValid && !reader.isComplete) {
      functions.push({
        name: reader.text(),
        flags: new Set(reader.text().match(/[^,]+/g)),
        description: reader.number() === 1 ? reader.text() : undefined
      })
    }
    this.#link({ name, text, sha: sha1(text), functions })
  }

  #link(library: Library): void {
    this.#libraries.set(library.name, library)
    for (const each of library.functions) {
      this.#functions.set(each.name.toLowerCase(), { ...each, library })
    }
    this.#bytes += sizeOf(library)
  }
}

/** The part of a snapshot for one library. It lists the functions, so that loading runs no Lua. */
export const encode = ({ functions, name, text }: Library): Uint8Array =>
  Fields.encode(LIBRARY, [
    name,
    text,
    ...functions.flatMap(({ description, flags, name }) => [
      name,
      [...flags].join(),
      ...description === undefined ? [0] : [1, description]
    ])
  ])
