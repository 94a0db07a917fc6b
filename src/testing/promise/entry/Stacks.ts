/** Makes stack traces name the files of an application, and not the bundle of its entry. */
import { SourceMap } from "node:module"
import { resolve } from "node:path"
import type { Replace } from "../../Globals.js"
import { captureCallers, isOfRaftcache } from "../../RealWaits.js"

/** Returns the place of a line and a column, both from 0. */
export type Locate = (line: number, column: number) => string | undefined

/** Each lives as long as its entry. */
const bundles: Array<WeakRef<Locate>> = []

/** `new Function` puts two lines before its code. */
const FIRST_LINE = 3

const PLACE = /raftcache-entry-(\d+):(\d+):(\d+)/g

/** Returns the name under which the bundle must run. The caller keeps `locate`. */
export const register = (text: string, folder: string): { filename: string; locate: Locate } => {
  let map: SourceMap | undefined
  const locate: Locate = (line, column) => {
    const found = (map ??= new SourceMap(JSON.parse(text))).findEntry(line, column)
    if (!("originalSource" in found) || /^(<stdin>|outside:|$)/.test(found.originalSource ?? "")) {
      return undefined
    }
    const { originalColumn, originalLine, originalSource } = found
    return `${resolve(folder, originalSource)}:${originalLine + 1}:${originalColumn + 1}`
  }
  return { filename: `raftcache-entry-${bundles.push(new WeakRef(locate)) - 1}`, locate }
}

/** What the bundler has added counts as part of Node.js. */
export const mapped = (stack: string): string =>
  stack.replaceAll(
    PLACE,
    (_, at: number, line: number, column: number) =>
      bundles[at]?.deref()?.(line - FIRST_LINE, column - 1) ?? "node:entry"
  )

/** The file of the application or of its packages that makes the running call. */
export const callingFile = (): string | undefined => {
  const line = captureCallers()().find((each) => !isOfRaftcache(each))
  return /^at (?:.*? \()?(.*):\d+:\d+\)?$/.exec(line ?? "")?.[1]
}

const plain = (error: unknown, sites: Array<unknown>): string =>
  [Error.prototype.toString.call(error), ...sites].join("\n    at ")

/** Test runners format stacks themselves, so the source maps of Node.js would not apply. */
export const replace = (replaceAlways: Replace): void =>
  replaceAlways(Error, "prepareStackTrace", (original) => (...given: Parameters<typeof plain>) => {
    const stack = (original ?? plain)(...given)
    return typeof stack === "string" ? mapped(stack) : stack
  })
