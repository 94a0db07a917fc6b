/** The files that a process has opened asynchronously are closed when the process ends. */
import fs, { closeSync, fstatSync } from "node:fs"
import { currentLine } from "../../RealWaits.js"
import type { SimProcess } from "../SimProcess.js"
import type { Route } from "./Routing.js"

/** The open descriptors of each process. One that ends with the process has its file's inode. */
const opened = new WeakMap<SimProcess, Map<unknown, number | undefined>>()

const endedStreams = new WeakSet<fs.WriteStream>()

const closeAll = (process: SimProcess): void => {
  for (const [descriptor, inode] of opened.get(process)!) {
    try {
      if (fstatSync(Number(descriptor)).ino === inode) closeSync(Number(descriptor))
    } catch {
      // Code outside of the process has closed it.
    }
  }
  opened.delete(process)
}

export const add = (process: SimProcess, descriptor: unknown, closes: boolean): void => {
  if (!opened.has(process)) {
    opened.set(process, new Map())
    // Requests that are still in the queue need their descriptors.
    process.adopt(() => void process.parts.files.add(() => closeAll(process)))
  }
  opened.get(process)!.set(descriptor, closes ? fstatSync(Number(descriptor)).ino : undefined)
}

export const remove = (process: SimProcess, descriptor: unknown): void =>
  void opened.get(process)?.delete(descriptor)

export const has = (process: SimProcess, descriptor: unknown): boolean =>
  opened.get(process)?.has(descriptor) === true

/** A module may keep a stream past its process, when its descriptor belongs to another file. */
export const replace = (route: Route): void => {
  const { prototype } = fs.WriteStream
  route(prototype, "_construct", (process, _, original, stream: fs.WriteStream) => {
    if (stream.pending) {
      const end = (): void => void endedStreams.add(Object.assign(stream, { fd: null }))
      stream.once("close", process.adopt(end))
    }
    return original()
  })
  route(prototype, "write", (process, _, original, stream: fs.WriteStream) => {
    if (!endedStreams.has(stream) || !process.isAlive) return original()
    const error = new Error(
      `${process.name} writes to ${stream.path}, ${currentLine()}, but the process that opened ` +
        "the stream has ended. Open the stream in each program, or once before the simulation"
    )
    process.parts.fail(error)
    throw error
  })
}
