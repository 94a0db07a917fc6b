/** The listeners that a process adds to shared objects of Node.js end with the process. */
import { AsyncLocalStorage } from "node:async_hooks"
import { channel, subscribe, tracingChannel } from "node:diagnostics_channel"
import { expect, it, vi } from "vitest"
import { simulate } from "../../../src/testing/promise/index.ts"

const tracing = tracingChannel("listeners")
const { start } = tracing
const publish = () => start.runStores({}, () => {})

type Way = [name: string, listen: (listener: () => object) => unknown, emit: () => unknown]

it.each<Way>([
  ["subscribe", (listener) => subscribe(start.name, listener), publish],
  ["a tracing channel", (listener) => tracing.subscribe({ start: listener } as never), publish],
  ["bindStore", (listener) => start.bindStore(new AsyncLocalStorage(), listener), publish],
  ...(["stdin", "stdout", "stderr"] as const).flatMap((stream) =>
    (["on", "once", "addListener", "prependOnceListener"] as const).map((method): Way => [
      `${stream}.${method}`,
      (listener) => process[stream][method]("probe", listener),
      () => process[stream].emit("probe")
    ])
  )
])("a listener of %s ends with a crash, and with the run", async (_, listen, emit) => {
  const heard: Array<string> = []
  await simulate({ nodes: 1 }, async ({ crash, on }) => {
    const listenOn = (name: string) => on(name, () => listen(() => [heard.push(name)]))
    await listenOn("crashed")
    await listenOn("running")
    await crash("crashed")
    emit()
    await listenOn("last")
  })
  emit()
  expect(heard).toEqual(["running"])
})

it("a function or a store that two processes use stays for the process that still runs", () =>
  simulate({ nodes: 1 }, async ({ crash, on }) => {
    const [own, listener, store] = [channel(Symbol()), vi.fn<() => void>(), new AsyncLocalStorage()]
    for (const name of ["a", "b"]) {
      await on(name, () => [own.subscribe(listener), own.bindStore(store)])
    }
    await on("a", () => own.unsubscribe(listener))
    await crash("a")
    expect(own.runStores("context", () => store.getStore())).toBe("context")
    expect(listener).toHaveBeenCalledOnce()
  }))
