/**
 * Renames and removes files. Windows refuses both while another program has the file open, and a
 * virus scanner opens each new file for a moment. A refused call has changed nothing, so it is
 * repeated.
 */
import * as FileSystem from "node:fs"
import { codeOf } from "./SystemError.ts"
import * as SystemTime from "./SystemTime.ts"

/** Limits the pauses of one call in all, because a lack of permission has the same codes. */
export const TIMEOUT_MILLIS = 10_000

const PAUSE_MILLIS = 20

const BUSY = ["EACCES", "EBUSY", "EPERM"]

type Done = (error: Error | null) => void

const repeat = (call: (done: Done) => void, done: Done, leftMillis = TIMEOUT_MILLIS): void =>
  call((error) => {
    if (process.platform !== "win32" || !BUSY.includes(codeOf(error) ?? "")) return done(error)
    if (leftMillis <= 0) return done(stillBusy(error!))
    SystemTime.after(PAUSE_MILLIS, () => repeat(call, done, leftMillis - PAUSE_MILLIS))
  })

/** Has no code, which would be reported as a read-only folder. */
const stillBusy = (cause: Error): Error =>
  new Error(
    `${cause.message}, for ${TIMEOUT_MILLIS / 1000} s. Another program has the file open, or ` +
      "this user may not change it. Exclude the folder from virus scans, and check its permissions",
    { cause }
  )

export const rename = (from: string, to: string, done: Done): void =>
  repeat((next) => FileSystem.rename(from, to, next), done)

export const remove = (path: string, done: Done): void =>
  repeat((next) => FileSystem.unlink(path, next), done)
