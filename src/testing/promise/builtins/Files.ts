/**
 * A program reads real files, while simulated time stands still. Asynchronous writes are refused.
 *
 * This works below `node:fs`, on the requests that Node.js makes to the system. So it also covers
 * streams, file handles, and functions that a module has taken before the run. Like
 * NodeInternals.ts, it uses what Node.js does not document.
 */
import fs, { closeSync, constants, fstatSync } from "node:fs"
import { types } from "node:util"
import type { SimProcess } from "../SimProcess.js"
import * as Turns from "../Turns.js"
import type { Callback } from "./NodeInternals.js"
import type { Route } from "./Routing.js"

const READS = /^(access|close|[fl]?stat|statfs|read\w*|realpath)$/

const WRITING_FLAGS = constants.O_WRONLY | constants.O_RDWR | constants.O_CREAT | constants.O_TRUNC

/** These modules of Node.js only read, and bypass the replaced functions. */
const READERS = /^.*\n(.*async_hooks.*\n)*.*node:internal\/fs\/(dir|read\/context):/

/**
 * So many reads of a process take no time, so that a shared module which reads its files once does
 * not change the first run. Later ones take a turn, so that a loop of reads cannot stop the clock.
 */
const FREE_READS = 1_000

const WRITE = "a file that it writes"

type Request = Partial<Record<"ondone" | "oncomplete", Callback>>

interface Handle {
  readonly fd: number
  close: () => Promise<void>
}

const reads = new WeakMap<SimProcess, number>()

const awaited = new WeakSet<Request>()

export const isAwaited = (request: object): boolean => awaited.has(request)

const read = <A>(process: SimProcess, work: () => A | Promise<A>): Promise<A> => {
  const count = (reads.get(process) ?? 0) + 1
  reads.set(process, count)
  const result = process.real(work)
  return count <= FREE_READS
    ? result
    : result.finally(() => new Promise<void>((resume) => process.afterIo(resume)))
}

/** Node.js uses one array for the results of all calls of `stat`. */
const copyOf = (result: unknown): unknown =>
  types.isFloat64Array(result) || types.isBigInt64Array(result) ? result.slice() : result

/** The descriptors that each process has open, with the inodes of their files. */
const opened = new WeakMap<SimProcess, Map<number, number>>()

/** A descriptor ends with its process, as that of a stream which a crash has interrupted. */
const adoptDescriptor = (process: SimProcess, descriptor: number): void => {
  const open = opened.get(process) ?? new Map<number, number>()
  const free = (): void => {
    for (const [each, inode] of open) {
      open.delete(each)
      try {
        if (fstatSync(each).ino === inode) closeSync(each)
      } catch {
        // Code outside of the process has closed it.
      }
    }
  }
  if (!opened.has(process)) process.resources.add(free)
  opened.set(process, open.set(descriptor, fstatSync(descriptor).ino))
}

/** Moves the callback of a request that has been sent into a turn of the process. */
const awaitCallback = (process: SimProcess, request: Request, opens = false): void => {
  if (awaited.has(request)) return
  awaited.add(request)
  const name = request.ondone === undefined ? "oncomplete" : "ondone"
  const callback = request[name]!.bind(request)
  const ended = new Promise<Array<unknown>>((resolve) => {
    request[name] = (...results) => {
      if (opens && results[0] === null) adoptDescriptor(process, Number(results[1]))
      resolve(results.map(copyOf))
    }
  })
  void read(process, () => ended).then((results) => Turns.realNextTick(callback, ...results))
}

/** Call this while Node.js makes a request with a callback. `stack` is that of the hook. */
export const requested = (process: SimProcess, request: object, stack: string): void => {
  // Newer versions of Node.js read a small file in one job.
  if (request.constructor.name === "ReadFileJob" || READERS.test(stack)) {
    Turns.realNextTick(awaitCallback, process, request)
  }
}

/** A file handle ends with its process. Node.js would complain when it collects an open one. */
export const adopt = (process: SimProcess, resource: object): object => {
  const handle = resource as Handle
  const close = handle.close.bind(handle)
  const free = (): void => void Turns.inRealWorld(() => handle.fd >= 0 && close())
  handle.close = () => (process.resources.delete(free), read(process, close))
  if (process.isAlive && !process.parts.isOver()) process.resources.add(free)
  else free()
  return handle
}

export const replace = (route: Route): void => {
  const binding = Reflect.get(Turns.realProcess, "binding")("fs")
  route(binding.WriteFileJob?.prototype ?? {}, "run", (process) => {
    throw process.refuse(WRITE)
  })
  // The job that reads a whole file does not show its flags.
  for (const target of [fs, fs.promises]) {
    route(target, "readFile", (process, [, options], original) => {
      const { flag } = Object(options)
      if (/[aw+]/.test(flag ?? "") || flag & WRITING_FLAGS) throw process.refuse(WRITE)
      return original()
    })
  }
  for (const name of Object.keys(binding).filter((each) => /^[a-z]/.test(each))) {
    route(binding, name, (process, given, original) => {
      if (name === "close") opened.get(process)?.delete(Number(given[0]))
      const request = given.find((it): it is Request => Object(it).oncomplete !== undefined)
      if (request === undefined && !given.includes(binding.kUsePromises)) return original()
      const isRead = name.startsWith("open")
        ? (Number(given[1]) & WRITING_FLAGS) === 0
        : READS.test(name)
      if (!isRead) throw process.refuse(WRITE)
      if (request !== undefined) {
        original()
        // A request with a context is part of `readFile`, which closes its own file.
        return awaitCallback(process, request, name === "open" && !("context" in request))
      }
      return read(process, async () => {
        const result = await original()
        return name === "openFileHandle" ? adopt(process, result as object) : result
      })
    })
  }
}
