/**
 * A worker thread of `raftcache sim`, which runs one task after another and replies to each.
 * SimPool.ts starts the thread by a relative URL, so the build puts this file beside the bundle
 * that contains SimPool.ts.
 */
import { parentPort, workerData } from "node:worker_threads"
import * as SimLive from "./SimLive.ts"
import type { Answer, Task } from "./SimPool.ts"
import * as SimSeed from "./SimSeed.ts"

const settings = workerData as SimSeed.Settings

const reply = (answer: Answer): void => parentPort?.postMessage(answer)

const work = (task: Task) =>
  task._tag === "Run"
    ? SimSeed.run(SimLive.engine, settings, task.seed)
    : SimLive.engine.shrink(task.report, (progress) => reply({ _tag: "Progress", progress }))

parentPort?.on("message", (task: Task) => reply({ _tag: "Done", result: work(task) }))
