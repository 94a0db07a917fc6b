/**
 * Isolates the programs of a simulated cluster from the real world. While such a cluster exists,
 * some globals and modules of Node.js are replaced, so that programs get simulated time and random
 * numbers. If a program begins to wait for something real, such as a promise or a file, the test
 * fails with an error that names the source line. Without this error the test would hang, because
 * simulated time does not pass during such a wait.
 *
 * The programs are recognized by the scheduler of their fibers. All other code in the process, such
 * as the test runner and other tests, still uses the originals.
 */
import { Fiber, FiberRef, GlobalValue } from "effect"
import type { Clock, Scheduler } from "effect"
import { createHook } from "node:async_hooks"
import crypto from "node:crypto"
import { syncBuiltinESMExports } from "node:module"
import timers from "node:timers"
import timersPromises from "node:timers/promises"
import { fileURLToPath } from "node:url"
import * as Random from "../raft/Random.js"

type AnyFunction = (this: unknown, ...given: Array<unknown>) => unknown

/** What the fibers of a scheduler use instead of the real world. */
export interface Surroundings {
  readonly clock: Clock.Clock
  readonly chance: Chance
  /**
   * Called with an error when a fiber begins to wait for the real world. Throwing the error in the
   * fiber is not enough, because the program may catch it. If undefined, the fibers may wait for
   * the real world.
   */
  readonly refused: ((error: Error) => void) | undefined
  /**
   * Called when a fiber starts work that is not simulated, such as `gzip`. If the program then
   * hangs, the error message names this work as a possible cause.
   */
  readonly begun?: (what: string) => void
}

const surroundings = new WeakMap<Scheduler.Scheduler, Surroundings>()

/**
 * Sets what the fibers of a scheduler use instead of the real world, while `keepOut` is in effect.
 */
export const surround = (scheduler: Scheduler.Scheduler, given: Surroundings): void =>
  void surroundings.set(scheduler, given)

/**
 * What the running fiber uses instead of the real world. Undefined if the fiber is not simulated.
 */
const current = (): Surroundings | undefined => {
  const fiber = Fiber.getCurrentFiber()
  return fiber._tag === "None"
    ? undefined
    : surroundings.get(fiber.value.getFiberRef(FiberRef.currentScheduler))
}

/** Random 32-bit numbers, which depend only on the seed. */
export interface Chance {
  readonly word: () => number
  /** Returns a number to use as the hash of an object that does not implement `Hash`. */
  readonly hash: () => number
}

export const chance = (seed: number): Chance => {
  const generator = (purpose: string) => {
    let state = Random.seed(seed, purpose)
    return (): number => {
      const [next, value] = Random.next(state)
      state = next
      return value
    }
  }
  return { word: generator("random numbers of programs"), hash: generator("hashes of objects") }
}

const OWN_FOLDER = fileURLToPath(new URL("..", import.meta.url))

/** Maximum number of lines of a stack trace that are searched for a line of the program. */
const TRACE_LINES = 50

/** The line of the program or test that is running, as in a stack trace. */
export const currentLine = (): string => {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = TRACE_LINES
  const lines = new Error().stack?.split("\n").slice(1) ?? []
  Error.stackTraceLimit = stackTraceLimit
  const isOwn = (line: string) => /node_modules|node:/.test(line) || line.includes(OWN_FOLDER)
  return lines.find((line) => !isOwn(line))?.trim() ?? "at an unknown line"
}

let users = 0
let restore = (): void => {}

/** Replaces the functions that reach the real world, until the returned function is called. */
export const keepOut = (): () => void => {
  if (users++ === 0) restore = replaceAll()
  return () => {
    if (--users === 0) restore()
  }
}

type Replace = (target: object, name: string, make: (original: AnyFunction) => unknown) => void

const replaceAll = (): () => void => {
  const undo: Array<() => void> = []
  const replace: Replace = (target, name, make) => {
    const before = Object.getOwnPropertyDescriptor(target, name)
    const value = make(Reflect.get(target, name) as AnyFunction)
    Object.defineProperty(target, name, { configurable: true, writable: true, value })
    undo.push(() => {
      if (before === undefined) Reflect.deleteProperty(target, name)
      else Object.defineProperty(target, name, before)
    })
  }
  undo.push(refuseWaits(replace))
  replaceTime(replace)
  replaceChance(replace)
  // Named imports of Node.js modules see a replacement only after this call.
  syncBuiltinESMExports()
  return () => {
    for (const restore of undo.toReversed()) restore()
    syncBuiltinESMExports()
  }
}

/** What a program waits for, by the type of the resource (node:async_hooks) that it has created. */
const AWAITED: ReadonlyArray<readonly [RegExp, string]> = [
  [/^(FS|FILEHANDLE|STATWATCHER|DIRHANDLE)/, "a file"],
  [/^(TCP|PIPE(CONNECT|SERVER)|UDP|TLS|HTTP)/, "a connection"],
  [/^(GETADDRINFO|GETNAMEINFO|QUERY|DNS)/, "a name lookup"],
  [/^PROCESSWRAP/, "another process"],
  [/^WORKER/, "another thread"]
]

/**
 * Types of resources (node:async_hooks) that both asynchronous and synchronous functions create,
 * such as `scrypt` and `scryptSync`, or `gzip` and `gzipSync`. These resources are allowed, so that
 * programs can call the synchronous functions. A program that awaits an asynchronous function
 * hangs.
 */
const MAYBE_AWAITED = /REQUEST$|^ZLIB|^MESSAGEPORT/

/** The delay of the timer with which `Effect.never` keeps a process alive. */
const NEVER_MILLIS = 2 ** 31 - 1

const refuseWaits = (replace: Replace): () => void => {
  const refusal = (refused: (error: Error) => void, what: string, line: string): Error => {
    const error = new Error(
      `a simulated program waits for ${what}, which is not simulated, ${line}. A program may ` +
        "wait only for the cache and for Effect's Clock (for example with Effect.sleep)"
    )
    refused(error)
    return error
  }
  const refuse = (what: string, lineOf = currentLine) => (original: AnyFunction): AnyFunction =>
    function(this: unknown, ...given: Array<unknown>) {
      const refused = current()?.refused
      if (refused === undefined) return original.apply(this, given)
      if (what === "setInterval" && given[1] === NEVER_MILLIS) return undefined
      throw refusal(refused, what, lineOf())
    }
  for (const name of ["setTimeout", "setInterval", "setImmediate"]) {
    for (const target of [globalThis, timers, timersPromises]) replace(target, name, refuse(name))
  }
  for (const name of ["queueMicrotask", "fetch"]) replace(globalThis, name, refuse(name))
  replace(AbortSignal, "timeout", refuse("AbortSignal.timeout"))

  // The line that has created the last promise. When a program waits for a promise, the program's
  // line is no longer on the stack.
  let promised = ""
  replace(Promise.prototype, "then", refuse("a promise", () => promised))
  const hook = createHook({
    init: (_, type) => {
      const { begun, refused } = current() ?? {}
      if (refused === undefined) return
      if (type === "PROMISE") promised = currentLine()
      if (MAYBE_AWAITED.test(type)) begun?.(`${type} ${currentLine()}`)
      const awaited = AWAITED.find(([pattern]) => pattern.test(type))
      if (awaited !== undefined) refusal(refused, awaited[1], currentLine())
    }
  }).enable()
  return () => void hook.disable()
}

/**
 * Makes `Date`, `performance.now` and `process.hrtime.bigint` return simulated time to programs.
 */
const replaceTime = (replace: Replace): void => {
  const realNow = Date.now
  const now = (): number => current()?.clock.unsafeCurrentTimeMillis() ?? realNow()
  replace(globalThis, "Date", (original) =>
    new Proxy(original as unknown as DateConstructor, {
      apply: (target) => new target(now()).toString(),
      construct: (target, given, self) =>
        Reflect.construct(target, given.length > 0 ? given : [now()], self) as Date,
      get: (target, name) => name === "now" ? now : Reflect.get(target, name)
    }))
  const nanos = (): bigint | undefined => current()?.clock.unsafeCurrentTimeNanos()
  replace(performance, "now", (original) => () => {
    const simulated = nanos()
    return simulated === undefined ? original.call(performance) : Number(simulated) / 1e6
  })
  replace(process.hrtime, "bigint", (original) => () => nanos() ?? original())
}

const WORDS = 2 ** 32

/**
 * Replaces the random functions of JavaScript and Node.js, so that programs get numbers that depend
 * only on the seed.
 */
const replaceChance = (replace: Replace): void => {
  const simulate = <Given extends Array<never>>(
    target: object,
    name: string,
    simulated: (word: () => number, ...given: Given) => unknown
  ) =>
    replace(target, name, (original) =>
      function(this: unknown, ...given: Array<unknown>) {
        const chance = current()?.chance
        // A call with a callback is asynchronous. It is not simulated, because programs cannot wait
        // for its result.
        const isReal = chance === undefined || typeof given.at(-1) === "function"
        return isReal ? original.apply(this, given) : simulated(chance.word, ...given as Given)
      })
  simulate(Math, "random", (word) => word() / WORDS)
  // This also covers `getRandomValues` of `node:crypto`, which calls the global function.
  simulate(globalThis.crypto, "getRandomValues", fill)
  for (const target of [globalThis.crypto, crypto]) simulate(target, "randomUUID", uuid)
  simulate(crypto, "randomFillSync", fillPart)
  simulate(crypto, "randomBytes", (word, size: number) => fill(word, Buffer.alloc(size)))
  simulate(
    crypto,
    "randomInt",
    (word, least: number, limit?: number) =>
      limit === undefined ? word() % least : least + word() % (limit - least)
  )

  // Take object hashes from a separate generator. Effect would call `Math.random` and cache the
  // hash. Only the first run would make that call, so later runs with the same seed would get a
  // shifted sequence of random numbers.
  const hashes = GlobalValue.globalValue(
    Symbol.for("effect/Hash/randomHashCache"),
    () => new WeakMap<object, number>()
  )
  replace(hashes, "has", (original) => (self: object) => {
    const isKnown = original.call(hashes, self) === true
    const chance = current()?.chance
    if (isKnown || chance === undefined) return isKnown
    hashes.set(self, chance.hash() >>> 2)
    return true
  })
}

const fill = <A extends NodeJS.ArrayBufferView>(word: () => number, view: A): A => {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  for (let at = 0; at < bytes.length; at++) bytes[at] = word()
  return view
}

/** Like `crypto.randomFillSync`, where `offset` and `size` count the elements of the buffer. */
const fillPart = <A extends ArrayBuffer | NodeJS.ArrayBufferView>(
  word: () => number,
  buffer: A,
  offset = 0,
  size = Infinity
): A => {
  const view: NodeJS.ArrayBufferView = ArrayBuffer.isView(buffer) ? buffer : new DataView(buffer)
  const elementBytes = "BYTES_PER_ELEMENT" in view ? view.BYTES_PER_ELEMENT : 1
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  fill(word, bytes.subarray(offset * elementBytes, (offset + size) * elementBytes))
  return buffer
}

const uuid = (word: () => number): string => {
  const hex = fill(word, Buffer.alloc(16)).toString("hex")
  const variant = "89ab"[word() % 4]!
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-${variant}` +
    `${hex.slice(17, 20)}-${hex.slice(20)}`
}
