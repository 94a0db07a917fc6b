/** The files that a process has opened asynchronously are closed when the process ends. */
import { closeSync, constants, fstatSync } from "node:fs"
import * as OwnGlobals from "../entry/OwnGlobals.ts"
import type { SimProcess } from "../SimProcess.ts"

/** The open descriptors of each process. One that ends with the process has its file's inode. */
const opened = new WeakMap<SimProcess, Map<unknown, number | undefined>>()

/**
 * Whether a file with these flags stays open after its process. A shared module, such as a logger,
 * may keep the descriptor, and would write to whichever file got that number next.
 */
export const isShared = (process: SimProcess, flags: unknown): boolean =>
  (typeof flags !== "number" || (flags & (constants.O_WRONLY | constants.O_RDWR)) !== 0) &&
  (process.hasSharedModules || !OwnGlobals.isOfEntry(process))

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
    process.adopt(() => void process.deps.files.add(() => closeAll(process)))
  }
  opened.get(process)!.set(descriptor, closes ? fstatSync(Number(descriptor)).ino : undefined)
}

export const remove = (process: SimProcess, descriptor: unknown): void =>
  void opened.get(process)?.delete(descriptor)

export const has = (process: SimProcess, descriptor: unknown): boolean =>
  opened.get(process)?.has(descriptor) === true
