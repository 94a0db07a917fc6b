/**
 * Tries the undocumented behaviour of Node.js that a simulation relies on, once per process. Any
 * release may change it. A run fails only when it uses something that has changed.
 */
import { createHook } from "node:async_hooks"
import { randomFill } from "node:crypto"
import http from "node:http"
import net from "node:net"
import { join } from "node:path"
import { createGzip } from "node:zlib"
import * as Runtime from "../../../live/Runtime.ts"
import * as SystemTime from "../../../live/SystemTime.ts"
import { realProcess } from "../Turns.ts"
import * as NodeInternals from "./NodeInternals.ts"
import type { Route } from "./Routing.ts"

/** This path cannot exist, so a probe that fails opens no socket and changes no file. */
const NO_PATH = join(realProcess.execPath, "none")

const ignore = (): void => {}

const turn = (): Promise<void> => new Promise((resume) => SystemTime.afterIo(resume))

/** Calls `take` while Node.js makes the first resource of `start`, and returns the result. */
const taking = <Resource, A>(start: () => unknown, take: (resource: Resource) => A): A => {
  const taken: Array<A | undefined> = []
  const hook = createHook({
    init: (_, type, __, resource) => {
      try {
        if (type !== "PROMISE" && taken.length === 0) taken.push(take(resource as Resource))
      } catch {
        // An error in a hook would end the process. The probe fails for lack of a result.
        taken.push(undefined)
      }
    }
  }).enable()
  try {
    start()
    return taken[0]!
  } finally {
    hook.disable()
  }
}

/** The arguments with which `work` calls a method. The method itself does not run. */
const argumentsOf = (target: object, name: string, work: () => unknown): Array<unknown> => {
  const real: unknown = Reflect.get(target, name)
  const seen: Array<unknown> = []
  Reflect.set(target, name, (...given: Array<unknown>) => void seen.push(...given))
  try {
    work()
    return seen
  } finally {
    Reflect.set(target, name, real)
  }
}

/** Whether the real function that clears the timer of `start` also clears a simulated timer. */
const clears = (start: () => unknown, onClear: typeof NodeInternals.onClearTimeout): boolean => {
  const simulated = { isCleared: false }
  onClear(simulated, (self) => self.isCleared = true)
  taking(start, (real: Disposable) => real)[Symbol.dispose].call(simulated)
  return simulated.isCleared
}

/** The timers come from SystemTime.ts, because a test may have faked all other functions. */
const PROBES = {
  "timeouts": async () => {
    let calls = 0
    const { call, isCleared, millis, real, repeats, unlist } = taking(
      () => SystemTime.after(2, () => calls++, SystemTime.BACKGROUND),
      (timer: NodeJS.Timeout) => ({ real: timer, ...NodeInternals.disarmTimeout(timer) })
    )
    unlist()
    call()
    real.close()
    await turn()
    return millis === 2 && !repeats && calls === 1 && isCleared()
  },
  "immediates": async () => {
    let calls = 0
    const timers = [0, 1].map(() =>
      taking(
        () => SystemTime.afterIo(() => calls++),
        (real: NodeJS.Immediate) => ({ real, call: NodeInternals.disarmImmediate(real) })
      )
    )
    await turn()
    timers[0]!.real[Symbol.dispose]()
    for (const { call } of timers) call()
    await turn()
    return calls === 1
  },
  "clearTimeout": () =>
    clears(() => SystemTime.after(1, ignore, SystemTime.BACKGROUND), NodeInternals.onClearTimeout),
  "clearImmediate": () => clears(turn, NodeInternals.onClearImmediate),
  "servers": () => {
    const server = new net.Server().on("error", ignore)
    const [path, port] = argumentsOf(
      server,
      "_listen2",
      () => server.listen({ path: NO_PATH, exclusive: true })
    )
    let isClosed = false
    const handle = { close: () => isClosed = true, ref: ignore, unref: ignore }
    NodeInternals.setHandle(server, { address: "::", family: "IPv6", port: 1 }, handle)
    const address = server.address() as net.AddressInfo
    server.close()
    return path === NO_PATH && port === -1 && address.port === 1 && isClosed
  },
  "socket handles": () => {
    const server = new net.Server().on("error", ignore)
    let uses = 0
    taking(
      () => server.listen({ path: NO_PATH, exclusive: true }).close(),
      (handle: object) => NodeInternals.disarmSocket(handle, () => uses++)
    )
    return uses > 0
  },
  "closed sockets": () => {
    const socket = new net.Socket().destroy()
    NodeInternals.revive(socket)
    return !socket.destroyed
  },
  "HTTP agents": () => "addRequest" in http.Agent.prototype,
  "process.exit": () => "reallyExit" in realProcess,
  "crypto jobs": () =>
    new Promise<boolean>((resolve) => {
      const job = taking(() => randomFill(Buffer.alloc(1), () => resolve(false)), Object)
      void NodeInternals.callbackOf(job)?.then(() => resolve(true), ignore)
    }),
  "zlib": () => {
    const callbacks: Array<() => void> = []
    taking(
      () => createGzip().on("error", ignore).end("a").resume(),
      (handle: object) => NodeInternals.compressAtOnce(handle, (work) => callbacks.push(work))
    )
    return callbacks.length === 1
  },
  "files": () => {
    const [fs, binding] = [realProcess.getBuiltinModule("node:fs"), NodeInternals.fileBinding()]
    // Tests have no reason to mock this function.
    const given = argumentsOf(binding, "lutimes", () => {
      fs.lutimes(NO_PATH, 0, 0, ignore)
      fs.promises.lutimes(NO_PATH, 0, 0).catch(ignore)
    })
    return typeof binding.kUsePromises === "symbol" && given.includes(binding.kUsePromises) &&
      given.some((each) => Object(each).oncomplete !== undefined)
  },
  "channels": () =>
    argumentsOf(NodeInternals.activeChannel(), "subscribe", NodeInternals.activeChannel).length > 0,
  "modules": () => {
    const Module = Object(realProcess.getBuiltinModule("node:module"))
    return ".js" in Module._extensions && Module._resolveFilename("fs") === "fs" &&
      Array.isArray(Module._nodeModulePaths("."))
  }
}

type Name = keyof typeof PROBES

const broken = new Set<string>()

const probeAll = async (): Promise<void> => {
  // Bun and Deno lack the hooks that the probes need.
  if (Runtime.other !== undefined) return
  for (const [name, probe] of Object.entries(PROBES)) {
    if (!await Promise.resolve().then<boolean>(probe).catch(() => false)) broken.add(name)
  }
}

let checked: Promise<void> | undefined

/** Call this before a run. */
export const check = (): Promise<void> => checked ??= probeAll()

export const holds = (name: Name): boolean => !broken.has(name)

/** Fails the test, and throws, unless the assumption holds. */
export const relyOn = (name: Name): void => {
  if (!holds(name)) NodeInternals.throwMisfit(`implementation of ${name} has changed`)
}

/** Makes each call of the method rely on the assumption. */
export const guard = (route: Route, target: object, method: string, name: Name): void => {
  if (!holds(name)) route(target, method, () => relyOn(name))
}
