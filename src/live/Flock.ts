/**
 * An exclusive lock of the operating system on a folder: flock(2). Node.js has no function for it,
 * but the command `flock` of util-linux and BusyBox can take the lock. The lock belongs to the open
 * file description, which the command inherits from this process. So the lock stays when the
 * command has ended, and the system releases it when this process dies.
 */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import * as FileSystem from "node:fs"
import * as SystemError from "./SystemError.ts"

/**
 * `Held`: this process has the lock. `Taken`: another one has it. `Unavailable`: no lock is
 * possible.
 */
export type Outcome =
  | { readonly _tag: "Held" | "Taken" }
  | { readonly _tag: "Unavailable"; readonly why: string }

const unavailable = (cause: unknown): Outcome => ({ _tag: "Unavailable", why: String(cause) })

/** Locks the folder until the scope closes, unless another process has locked it. */
export const acquire = (folder: string): Effect.Effect<Outcome, never, Scope.Scope> =>
  Effect.gen(function*() {
    const opened = yield* Effect.acquireRelease(
      Effect.result(Effect.try(() => FileSystem.openSync(folder, "r"))),
      (opened) =>
        Effect.sync(() => {
          if (opened._tag === "Success") FileSystem.closeSync(opened.success)
        })
    )
    return opened._tag === "Success"
      // `spawn` throws some of its failures, such as a lack of memory.
      ? yield* Effect.catchDefect(
        lock(opened.success),
        (cause) => Effect.succeed(unavailable(cause))
      )
      : unavailable(opened.failure.cause)
  })

/** Runs the command `flock`, which inherits the folder's handle as file descriptor 3. */
const lock = (handle: number): Effect.Effect<Outcome> =>
  Effect.callback((resume) => {
    const command = spawn("flock", ["-xn", "3"], { stdio: ["ignore", "ignore", "pipe", handle] })
    let errorOutput = ""
    command.stderr?.on("data", (text: Buffer) => (errorOutput += text.toString()))
    command.once("error", (cause) => {
      const isMissing = SystemError.codeOf(cause) === "ENOENT"
      const why = isMissing ? "the command \"flock\" is not installed" : cause.message
      resume(Effect.succeed({ _tag: "Unavailable", why }))
    })
    // If the command fails without an error message, another process holds the lock.
    command.once("close", (code) => {
      if (code === 0) resume(Effect.succeed({ _tag: "Held" }))
      else if (code === 1 && errorOutput === "") resume(Effect.succeed({ _tag: "Taken" }))
      else {
        const why = errorOutput.trim() || `"flock" ended with exit code ${code}`
        resume(Effect.succeed({ _tag: "Unavailable", why }))
      }
    })
  })
