/**
 * What a simulation takes from within Node.js, beside Files.ts. Node.js documents none of it.
 * Assumptions.ts checks that it works on the running version.
 */
import { channel } from "node:diagnostics_channel"
import http from "node:http"
import net from "node:net"
import { NEVER_MILLIS } from "../../RealWaits.ts"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import type { Route } from "./Routing.ts"

export type Callback = (...given: Array<unknown>) => void

export const misfit = (difference: string): Error =>
  new Error(
    `simulate does not support Node.js ${process.version}, whose ${difference}. Run the tests ` +
      "on an earlier Node.js, or use a newer raftcache"
  )

/** Also fails the test, because the program may catch the error. */
export const throwMisfit = (difference: string): never => {
  const error = misfit(difference)
  Turns.current()?.deps.fail(error)
  throw error
}

/** Fails the test, and throws, if the object lacks one of the fields. */
const fitting = <A>(object: object, ...names: ReadonlyArray<keyof A & string>): A => {
  const lacking = names.find((name) => !(name in object))
  if (lacking === undefined) return object as A
  return throwMisfit(`${object.constructor.name} has no ${lacking}`)
}

interface Timeout {
  _idleTimeout: number
  readonly _repeat: number | null
  readonly _timerArgs: Array<unknown> | undefined
  /** Null or undefined once the timer is cleared. */
  _onTimeout: Callback | null | undefined
}

/** A real timer that will do nothing by itself. */
export interface DisarmedTimeout {
  /** Does nothing if the timer was cleared. */
  readonly call: () => void
  readonly isCleared: () => boolean
  readonly millis: number
  readonly repeats: boolean
  /** Whether an HTTP server looks for slow clients with it, by the real clock. */
  readonly isOfServer: boolean
  /** Takes it off the list of Node.js. The program can still refresh or clear it. */
  readonly unlist: () => void
}

/** Call this and the next while Node.js makes the timer. */
export const disarmTimeout = (real: NodeJS.Timeout): DisarmedTimeout => {
  const own = fitting<Timeout>(real, "_idleTimeout", "_repeat", "_timerArgs", "_onTimeout")
  // Node.js drops the arguments when the real timer ends.
  const { _idleTimeout: millis, _timerArgs: given = [] } = own
  own._idleTimeout = NEVER_MILLIS
  return {
    millis,
    repeats: own._repeat !== null,
    isOfServer: own._onTimeout?.name === "bound checkConnections",
    call: () => own._onTimeout?.apply(real, given),
    isCleared: () => !own._onTimeout,
    unlist: () => {
      const work = own._onTimeout
      real.close()
      own._onTimeout = work
    }
  }
}

interface Immediate {
  _onImmediate: Callback
  readonly _argv: Array<unknown> | undefined
  readonly _destroyed: boolean
}

/** Returns what calls it, unless it was cleared. */
export const disarmImmediate = (real: NodeJS.Immediate): () => void => {
  const own = fitting<Immediate>(real, "_onImmediate", "_argv", "_destroyed")
  const { _argv: given = [], _onImmediate: work } = own
  let isCleared = (): boolean => own._destroyed
  // Once the real one has run, only `clearImmediate` still looks at it.
  own._onImmediate = () => {
    isCleared = () => false
    Turns.realNextTick(onClearImmediate, real, () => isCleared = () => true)
  }
  return () => void (isCleared() || work.apply(real, given))
}

/** Makes the real `clearImmediate` call `clear`, and otherwise ignore the object. */
export const onClearImmediate = <A>(target: A, clear: (self: A) => void): void =>
  void Object.defineProperties(target, {
    _onImmediate: { value: clear },
    _destroyed: {
      enumerable: false,
      get(this: A) {
        clear(this)
        return true
      }
    }
  })

/** The same for `clearTimeout` and `clearInterval`. */
export const onClearTimeout = <A>(target: A, clear: (self: A) => void): void =>
  void Object.defineProperties(target, {
    _destroyed: { value: true },
    _onTimeout: {
      get: () => clear,
      set(this: A) {
        clear(this)
      }
    }
  })

interface Server {
  _handle: unknown
  _connections: number
  readonly _emitCloseIfDrained: () => void
  readonly allowHalfOpen: boolean
}

/** Calls `bind` when Node.js has checked the arguments of `listen`. The port of a path is -1. */
export const routeBind = (
  route: Route,
  bind: (process: SimProcess, server: net.Server, address: string | null, port: number) => void
): void => {
  route(net.Server.prototype, "listen", (_, __, original, server: net.Server) => {
    fitting<{ _listen2: unknown }>(server, "_listen2")
    return original()
  })
  route(
    net.Server.prototype,
    "_listen2",
    (process, [address, port]: [string | null, number | null], _, server: net.Server) =>
      bind(process, server, address, port ?? -1)
  )
}

export interface Handle {
  readonly close: () => void
  readonly ref: () => void
  readonly unref: () => void
}

/** Lets the server's own `close` and `address` work. Returns what makes its sockets. */
export const setHandle = (server: net.Server, address: net.AddressInfo, handle: Handle) => {
  const own = fitting<Server>(server, "_handle", "_connections", "_emitCloseIfDrained")
  own._handle = { ...handle, getsockname: (out: object) => void Object.assign(out, address) }
  return (): net.Socket => {
    own._connections += 1
    return new net.Socket({ allowHalfOpen: own.allowHalfOpen }).once("close", () => {
      own._connections -= 1
      own._emitCloseIfDrained()
    })
  }
}

export const isSocket = (type: string): boolean => /^(TCP|PIPE|UDP)(SERVER)?WRAP$/.test(type)

/** Makes the new handle of a real socket call `used` instead of the system. It never calls back. */
export const disarmSocket = (handle: object, used = (): void => {}): void => {
  for (
    const name of ["bind", "bind6", "connect", "connect6", "listen", "recvStart", "send", "send6"]
  ) {
    Reflect.set(handle, name, () => (used(), 0))
  }
}

/** Lets a socket that was closed connect again. */
export const revive = (socket: net.Socket): void => {
  fitting<{ _undestroy: () => void }>(socket, "_undestroy")._undestroy()
  Reflect.deleteProperty(socket, "write")
}

/** The native parser of an open HTTP connection would keep all modules of its process. */
export const freeParser = (socket: net.Socket): void => {
  const own = socket as { parser?: { remove?: () => void; close?: () => void } | null }
  own.parser?.remove?.()
  own.parser?.close?.()
  own.parser = null
}

/** Gives the requests of `http.globalAgent` to another one. */
export const routeAgent = (route: Route, agentOf: (process: SimProcess) => http.Agent): void =>
  route(http.globalAgent, "addRequest", (process, given: [{ agent: http.Agent }]) => {
    given[0].agent = agentOf(process)
    fitting<{ addRequest: Callback }>(given[0].agent, "addRequest").addRequest(...given)
  })

/** Node.js runs no more ticks once an exit has begun. */
export const cancelExit = (): void => void Reflect.set(Turns.realProcess, "_exiting", false)

/** Stops a `process.exit` that was taken before the run, at its last step. */
export const routeLastExit = (route: Route, exit: (process: SimProcess, code: number) => never) =>
  route(Turns.realProcess, "reallyExit", (process, [code]: [number]) => {
    cancelExit()
    exit(process, code)
  })

/** For a job of `node:crypto` that has begun: resolves with its callback, unless it has none. */
export const callbackOf = (job: { ondone?: Callback }): Promise<() => void> | undefined => {
  const { ondone } = job
  return ondone &&
    new Promise((resolve) => job.ondone = (...given) => resolve(() => ondone.apply(job, given)))
}

type Zlib = Record<"init" | "write" | "writeSync", Callback>

/** Makes a new handle of `node:zlib` work at once, and call back through `later`. */
export const compressAtOnce = (handle: object, later: (work: () => void) => void): void => {
  const own = fitting<Zlib>(handle, "init", "write", "writeSync")
  const { init } = own
  own.init = (...settings) => {
    const done = settings.find((each) => typeof each === "function") as Callback
    own.write = (...given) => {
      own.writeSync(...given)
      later(() => done.call(own))
    }
    return init.apply(own, settings)
  }
}

/** Whether a stack is of the client of HTTP and WebSockets within Node.js. */
export const isOfOwnClient = (stack: string): boolean => stack.includes("node:internal/deps/undici")

/** The functions by which `node:fs` makes its requests to the system. */
export type FileBinding = Record<string, unknown> & { readonly kUsePromises: symbol }

export const fileBinding = (): FileBinding => Reflect.get(Turns.realProcess, "binding")("fs")

/** The prototype that a diagnostics channel gets for its first subscriber. */
export const activeChannel = (): object => {
  const own = channel(Symbol())
  own.subscribe(Boolean)
  const prototype: object = Object.getPrototypeOf(own)
  own.unsubscribe(Boolean)
  return prototype
}
