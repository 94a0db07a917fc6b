/**
 * The `globalThis` of an entry's process. What it sets there is its own, such as a client that
 * should survive a reload, or the classes that Hono replaces.
 */
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"

/** The real globals that some process has set, as they were. */
const shadowed = new Map<string, PropertyDescriptor | undefined>()

/** What each process has set. */
const owns = new WeakMap<SimProcess, object>()

export const isOfEntry = (process: SimProcess): boolean => owns.has(process)

/** A bare name reaches the real global, which must then ask whose code is running. */
const shadow = (name: string): void => {
  if (shadowed.has(name)) return
  let value: unknown = Turns.inRealWorld(() => Reflect.get(globalThis, name))
  const holder = (): object | undefined => {
    const own = owns.get(Turns.current()!)
    return own !== undefined && name in own ? own : undefined
  }
  shadowed.set(name, Object.getOwnPropertyDescriptor(globalThis, name))
  Reflect.defineProperty(globalThis, name, {
    configurable: true,
    get: () => holder() ? Reflect.get(holder()!, name) : value,
    set: (given) => {
      if (holder()) Reflect.set(holder()!, name, given)
      else value = given
    }
  })
}

/** The package undici would take the pool of Node.js from there. */
const isInherited = (name: string | symbol): boolean =>
  typeof name === "symbol"
    ? !String(name).includes("undici")
    : !shadowed.has(name) || shadowed.get(name) !== undefined

export const of = (process: SimProcess, ownProcess: NodeJS.Process): object => {
  const own: object = owns.getOrInsert(process, Object.create(null))
  const view: object = new Proxy(own, {
    has: (_, name) => name in own || (isInherited(name) && name in globalThis),
    get: (_, name) => {
      if (name in own || !isInherited(name)) return Reflect.get(own, name)
      const value: unknown = Reflect.get(globalThis, name)
      return name === "process" ? ownProcess : value === globalThis ? view : value
    },
    defineProperty: (_, name, descriptor) => {
      if (typeof name === "string") shadow(name)
      // What a descriptor leaves out stays as it was.
      const kept = !(name in own) && name in view && { configurable: true }
      return Reflect.defineProperty(own, name, { ...kept, ...descriptor })
    }
  })
  return view
}

export const restore = (): void => {
  for (const [name, descriptor] of shadowed) {
    if (descriptor === undefined) Reflect.deleteProperty(globalThis, name)
    else Reflect.defineProperty(globalThis, name, descriptor)
  }
  shadowed.clear()
}
