/**
 * A thread that does nothing but wait for the disk on behalf of the log. The functions of `node:fs`
 * wait in libuv's thread pool, which has four threads and one queue for the whole process. In an
 * application, a burst of password hashes or compressions in that queue would delay every write of
 * the cluster, until requests time out.
 */
import { Effect, type Scope } from "effect"
import * as FileSystem from "node:fs"
import { Worker } from "node:worker_threads"
import * as Runtime from "./Runtime.ts"

type Done = (error: Error | null) => void

/** The system calls that can take long. Any thread can use the handles of the process. */
export interface Calls {
  /** Appends all of `bytes`, which must not change before `done` is called. */
  readonly append: (handle: number, bytes: Uint8Array, done: Done) => void
  readonly fdatasync: (handle: number, done: Done) => void
  readonly fsync: (handle: number, done: Done) => void
}

/** Makes the calls in libuv's thread pool. */
export const pool: Calls = {
  append: (handle, bytes, done) =>
    FileSystem.write(handle, bytes, 0, bytes.length, null, (error, written) => {
      if (error || written === bytes.length) done(error)
      else pool.append(handle, bytes.subarray(written), done)
    }),
  fdatasync: (handle, done) => FileSystem.fdatasync(handle, done),
  fsync: (handle, done) => FileSystem.fsync(handle, done)
}

/**
 * The program of the thread, as text, because a bundler would leave a file behind. It answers each
 * call in order, with `null` or a `Failure`: a copy of the error itself would lack its code.
 */
const PROGRAM = `
const fs = require("node:fs")
const { parentPort } = require("node:worker_threads")
parentPort.on("message", ([name, ...parameters]) => {
  try {
    fs[name](...parameters)
    parentPort.postMessage(null)
  } catch ({ code, message }) {
    parentPort.postMessage({ code, message })
  }
})`

interface Failure {
  readonly code: string | undefined
  readonly message: string
}

/**
 * Makes the calls in a thread of their own, until the scope closes. If no thread can be started, it
 * warns and uses the pool.
 */
export const make: Effect.Effect<Calls, never, Scope.Scope> = Effect.suspend(() => {
  // On Deno, each thread has its own file descriptors.
  if (Runtime.other === "Deno") return Effect.succeed(pool)
  return Effect.acquireRelease(start, (thread) => Effect.promise(() => thread.terminate())).pipe(
    Effect.map(callsOf),
    Effect.catch(({ message }) =>
      Effect.as(
        Effect.logWarning(
          `cannot start a thread for the write-ahead log (${message}). Its fsyncs wait in the ` +
            "thread pool of Node.js, behind the application's work with crypto, zlib and " +
            "files. If writes are slow, raise UV_THREADPOOL_SIZE"
        ),
        pool
      )
    )
  )
})

const start = Effect.callback<Worker, Error>((resume) => {
  const failed = (error: unknown): void => resume(Effect.fail(error as Error))
  try {
    // Pass on no flags and no `NODE_OPTIONS`, which would load the application's tools again.
    const bare = { execArgv: [], env: {} }
    // The thread prints nothing. A pipe to the application's streams would add listeners to them.
    const unpiped = { stdout: true, stderr: true }
    const thread = new Worker(PROGRAM, { eval: true, name: "raftcache log", ...bare, ...unpiped })
    thread.once("error", failed).once("online", () => resume(Effect.succeed(thread)))
  } catch (error) {
    failed(error)
  }
})

/** A longer write takes several calls. */
const STAGE_BYTES = 4 * 1024 * 1024

const callsOf = (thread: Worker): Calls => {
  const waiting: Array<Done> = []
  let ending: Error | undefined
  const end = (error: Error): void => {
    ending ??= error
    for (const done of waiting.splice(0)) done(ending)
  }
  thread.on("error", end).on(
    "exit",
    () => end(new Error("the worker thread of the write-ahead log has exited"))
  )
  thread.on("message", (failure: Failure | null) => {
    waiting.shift()?.(failure && Object.assign(new Error(failure.message), failure))
  })
  const call = (message: ReadonlyArray<unknown>, done: Done): void => {
    if (ending !== undefined) return done(ending)
    waiting.push(done)
    thread.postMessage(message)
  }
  // Both threads see this memory. A new buffer for each write would keep both collectors busy.
  let idle: Uint8Array | undefined
  const append: Calls["append"] = (handle, bytes, done) => {
    const stage = idle ?? new Uint8Array(new SharedArrayBuffer(STAGE_BYTES))
    idle = undefined
    const part = bytes.subarray(0, STAGE_BYTES)
    stage.set(part)
    call(["appendFileSync", handle, stage.subarray(0, part.length)], (error) => {
      idle = stage
      if (error || part.length === bytes.length) done(error)
      else append(handle, bytes.subarray(part.length), done)
    })
  }
  return {
    append,
    fdatasync: (handle, done) => call(["fdatasyncSync", handle], done),
    fsync: (handle, done) => call(["fsyncSync", handle], done)
  }
}
