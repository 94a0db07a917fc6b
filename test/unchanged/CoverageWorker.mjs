/**
 * The worker thread of one tree. It loads the bundle of Runs.ts, which answers the messages of the
 * thread. A message on `port` asks for V8's coverage of the loading, and of the runs since then.
 */
import { Session } from "node:inspector/promises"
import { pathToFileURL } from "node:url"
import { parentPort, workerData } from "node:worker_threads"

const { file, hasCoverage, port } = workerData
const url = pathToFileURL(file).href

if (hasCoverage) {
  const session = new Session()
  session.connect()
  await session.post("Profiler.enable")
  await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true })
  /** Also resets the counters. */
  const take = async () => {
    const { result } = await session.post("Profiler.takePreciseCoverage")
    return result.find((script) => script.url === url).functions.flatMap(({ ranges }) => ranges)
  }
  await import(url)
  const loading = await take()
  port.on("message", async () => parentPort.postMessage({ loading, runs: await take() }))
} else {
  await import(url)
}
