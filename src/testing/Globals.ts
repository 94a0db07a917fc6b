/**
 * Replaces globals and modules of Node.js while a simulated cluster exists, so that its programs
 * get simulated time and random numbers. All other code in the process, such as the test runner and
 * other tests, still gets the originals.
 */
import type { Clock } from "effect"
import crypto from "node:crypto"
import { syncBuiltinESMExports } from "node:module"
import * as Random from "../raft/Random.ts"

export type AnyFunction = (this: unknown, ...given: Array<unknown>) => unknown

/** Random 32-bit numbers, which depend only on the seed. */
export interface Chance {
  readonly word: () => number
}

export const chance = (seed: number): Chance => {
  let state = Random.seed(seed, "random numbers of programs")
  return {
    word: () => {
      const [next, value] = Random.next(state)
      state = next
      return value
    }
  }
}

/** What a simulated program uses instead of the real world. */
export interface Surroundings {
  readonly clock: Clock.Clock
  readonly chance: Chance
}

/** Returns the surroundings of the running code; undefined if it is not simulated. */
type Current = () => Surroundings | undefined

/** Replaces a property by what `make` returns for its present value. */
export type Replace = (
  target: object,
  name: string | symbol,
  make: (original: AnyFunction) => unknown
) => void

/** Replaces a property by an accessor, for example. */
export type Define = (target: object, name: string | symbol, descriptor: PropertyDescriptor) => void

/**
 * Makes a function that replaces the globals, until the function that it returns is called. Its
 * calls may overlap. `replaceWaits` deals with timers and I/O, and returns its own last step.
 */
export const replacer = (
  current: Current,
  replaceWaits: (replace: Replace, define: Define) => () => void
): () => () => void => {
  let users = 0
  const undo: Array<() => void> = []
  const define: Define = (target, name, descriptor) => {
    const before = Object.getOwnPropertyDescriptor(target, name)
    Object.defineProperty(target, name, { configurable: true, ...descriptor })
    undo.push(() => {
      // A test may spy on the output within a run, and look at its spy afterwards.
      const isOutput = [console, process.stdout, process.stderr].some((it) => it === target)
      if (isOutput && Reflect.get(target, name) !== descriptor.value) return
      if (before === undefined) Reflect.deleteProperty(target, name)
      else Object.defineProperty(target, name, before)
    })
  }
  const replace: Replace = (target, name, make) =>
    define(target, name, { writable: true, value: make(Reflect.get(target, name) as AnyFunction) })
  return () => {
    if (users++ === 0) {
      replaceTime(replace, current)
      replaceTemporal(replace, current)
      replaceChance(replace, current)
      undo.push(replaceWaits(replace, define))
      // Named imports of Node.js modules see a replacement only after this call.
      syncBuiltinESMExports()
    }
    return () => {
      if (--users > 0) return
      for (const restore of undo.splice(0).toReversed()) restore()
      syncBuiltinESMExports()
    }
  }
}

const BILLION = 1e9

/**
 * Makes `Date`, `performance.now`, `process.hrtime` and `process.uptime` return simulated time to
 * programs.
 */
const replaceTime = (replace: Replace, current: Current): void => {
  const realNow = Date.now
  const now = (): number => current()?.clock.currentTimeMillisUnsafe() ?? realNow()
  replace(globalThis, "Date", (original) =>
    new Proxy(original as unknown as DateConstructor, {
      apply: (target) => new target(now()).toString(),
      construct: (target, given, self) =>
        Reflect.construct(target, given.length > 0 ? given : [now()], self) as Date,
      get: (target, name) => name === "now" ? now : Reflect.get(target, name)
    }))
  const nanos = (): bigint | undefined => current()?.clock.monotonicTimeNanosUnsafe()
  replace(performance, "now", (original) => () => {
    const simulated = nanos()
    return simulated === undefined ? original.call(performance) : Number(simulated) / 1e6
  })
  replace(process.hrtime, "bigint", (original) => () => nanos() ?? original())
  replace(process, "uptime", (original) => () => {
    const simulated = nanos()
    return simulated === undefined ? original() : Number(simulated) / BILLION
  })
  replace(process, "hrtime", (original) =>
    new Proxy(original, {
      apply: (_, self, given: [since?: [number, number]]) => {
        const [simulated, [seconds, rest] = [0, 0]] = [nanos(), ...given]
        if (simulated === undefined) return original.apply(self, given)
        const passed = Number(simulated) - BILLION * seconds - rest
        return [Math.floor(passed / BILLION), passed % BILLION]
      }
    }))
}

type Reading = (at: Temporal.Instant, zone?: Temporal.TimeZoneLike) => unknown

/**
 * Makes `Temporal.Now` return the time of the simulated `Date`. Its functions are replaced in
 * place, because a module may have kept the object.
 */
const replaceTemporal = (replace: Replace, current: Current): void => {
  if (globalThis.Temporal?.Now === undefined) return
  const { Instant, Now } = Temporal
  const simulate = (name: string, read: Reading) => {
    // A polyfill may be frozen. It then takes its time from `Date.now`.
    if (!Object.getOwnPropertyDescriptor(Now, name)?.configurable) return
    replace(Now, name, (original) => (...given: [Temporal.TimeZoneLike?]) => {
      // The real call also refuses wrong arguments.
      const real = original.apply(Now, given)
      const millis = current()?.clock.currentTimeMillisUnsafe()
      return millis === undefined ? real : read(Instant.fromEpochMilliseconds(millis), ...given)
    })
  }
  simulate("instant", (instant) => instant)
  const zoned = (at: Temporal.Instant, zone: Temporal.TimeZoneLike = Now.timeZoneId()) =>
    at.toZonedDateTimeISO(zone)
  simulate("zonedDateTimeISO", zoned)
  simulate("plainDateTimeISO", (at, zone) => zoned(at, zone).toPlainDateTime())
  simulate("plainDateISO", (at, zone) => zoned(at, zone).toPlainDate())
  simulate("plainTimeISO", (at, zone) => zoned(at, zone).toPlainTime())
}

const WORDS = 2 ** 32

/**
 * Replaces the random functions of JavaScript and Node.js, so that programs get numbers that depend
 * only on the seed.
 */
const replaceChance = (replace: Replace, current: Current): void => {
  const simulate = <Given extends Array<never>>(
    target: object,
    name: string,
    simulated: (word: () => number, ...given: Given) => unknown
  ) =>
    replace(target, name, (original) =>
      function(this: unknown, ...given: Array<unknown>) {
        const chance = current()?.chance
        // A call with a callback is asynchronous. That is left to the driver.
        const isReal = chance === undefined || typeof given.at(-1) === "function"
        return isReal ? original.apply(this, given) : simulated(chance.word, ...given as Given)
      })
  simulate(Math, "random", (word) => word() / WORDS)
  // This also covers `getRandomValues` of `node:crypto`, which calls the global function.
  simulate(globalThis.crypto, "getRandomValues", fill)
  for (const target of [globalThis.crypto, crypto]) simulate(target, "randomUUID", uuid)
  simulate(crypto, "randomFillSync", fillPart)
  simulate(crypto, "randomBytes", (word, size: number) => fill(word, Buffer.alloc(size)))
  for (const alias of ["pseudoRandomBytes", "prng", "rng"].filter((name) => name in crypto)) {
    replace(crypto, alias, () => (...given: [number]) => crypto.randomBytes(...given))
  }
  simulate(
    crypto,
    "randomInt",
    (word, least: number, limit?: number) =>
      limit === undefined ? word() % least : least + word() % (limit - least)
  )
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
