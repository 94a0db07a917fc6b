/** Makes functions of files, whose stack traces name the places in the application's own files. */
import { runInThisContext } from "node:vm"
import type { Replace } from "../../Globals.js"
import type { Locate, Source } from "./Source.js"

export type Made = (scope: object) => (...given: Array<unknown>) => unknown

/** Each lives as long as its entry. */
const files: Array<WeakRef<{ readonly name: string; readonly locate: Locate }>> = []

/** The head of the function has a line of its own. */
const FIRST_LINE = 2

const PLACE = /^(.*?)\?raftcache-(\d+):(\d+):(\d+)/gm

const IS_SANDBOX = runInThisContext("globalThis") !== globalThis

/** `scope` lists the variables that the file sees, and `head` opens its function. */
export const functionOf = (scope: string, head: string, source: Source): Made => {
  const { code, isMoved, locate, path } = source
  // The inner parentheses make V8 compile the function at once, instead of parsing it twice.
  const text = `(function({${scope}}){return(${head}\n${code}\n})})`
  if (!isMoved && !IS_SANDBOX) return runInThisContext(text, { filename: path, lineOffset: -1 })
  // The name begins with the path, because some packages look for the folder of their caller.
  const file = { name: IS_SANDBOX ? encodeURI(path) : path, locate }
  const name = `${file.name}?raftcache-${files.push(new WeakRef(file)) - 1}`
  // Unlike node:vm, `eval` stays within the sandbox of Jest.
  const made = IS_SANDBOX
    ? Reflect.get(globalThis, "eval")(`${text}\n//# sourceURL=${name}`)
    : runInThisContext(text, name)
  return Object.assign(made, { file })
}

/** What a compiler has added counts as part of Node.js. */
export const mapped = (stack: string): string =>
  stack.replaceAll(PLACE, (all, before: string, at: number, line: number, column: number) => {
    const file = files[at]?.deref()
    if (file === undefined) return all
    const place = file.locate(line - FIRST_LINE, column - 1) ?? "node:entry"
    return before.slice(0, -file.name.length) + place
  })

const plain = (error: unknown, sites: Array<unknown>): string =>
  [Error.prototype.toString.call(error), ...sites].join("\n    at ")

/** Test runners format stacks themselves, so the source maps of Node.js would not apply. */
export const replace = (replaceAlways: Replace): void =>
  replaceAlways(Error, "prepareStackTrace", (original) => (...given: Parameters<typeof plain>) => {
    const stack = (original ?? plain)(...given)
    return typeof stack === "string" ? mapped(stack) : stack
  })
