/**
 * Loads a module that all processes share. That happens in the real world, where it must not reach
 * the network. The guard outlasts the run, because a timer that the loading has started may, too.
 */
import { AsyncLocalStorage, createHook } from "node:async_hooks"
import * as SystemTime from "../../../live/SystemTime.ts"
import * as NodeInternals from "../builtins/NodeInternals.ts"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"

/**
 * Maximum real time for which simulated time waits for the callbacks that a loading has scheduled.
 */
const SETTLING_MILLIS = 1_000

const POLL_MILLIS = 2

const CALLS_BACK = /^(Timeout|Immediate|FSREQ|FILEHANDLECLOSE|GETADDRINFO|QUERY)/

interface Loading {
  /** The name of the package, or the path of a file. */
  readonly owner: string
  /** By their ids in `node:async_hooks`. */
  readonly pending: Map<number, { readonly hasRef?: () => boolean }>
  isSettled: boolean
  isRefused: boolean
  /** The process that has asked for the module last. */
  user: WeakRef<SimProcess>
}

/** By the path of the module. */
const loadings = new Map<string, Loading>()

const storage = new AsyncLocalStorage<Loading>()

const report = ({ owner, user }: Loading): void => {
  const error = new Error(
    `${owner} opens a socket when it is loaded. All processes share it, so it is loaded outside ` +
      "of the simulation, and the socket was refused. Remove it from the option shared, or open " +
      "the socket in a function that the service calls"
  )
  const deps = user.deref()?.deps
  if (deps !== undefined && !deps.isOver()) return deps.fail(error)
  // The run has ended, so only the test runner can still report it.
  Turns.inRealWorld(() =>
    Turns.realNextTick(() => {
      throw error
    })
  )
}

const refuse = (loading: Loading): void => {
  if (!loading.isRefused) storage.exit(() => report(loading))
  loading.isRefused = true
}

const hook = createHook({
  init: (id, type, _, resource) => {
    const loading = type === "PROMISE" ? undefined : storage.getStore()
    if (loading === undefined) return
    if (!loading.isSettled && CALLS_BACK.test(type)) loading.pending.set(id, resource)
    if (NodeInternals.isSocket(type)) NodeInternals.disarmSocket(resource, () => refuse(loading))
    // The lookup of its host may fail before it tries to connect.
    if (type === "TCPWRAP") refuse(loading)
  },
  before: (id) => void storage.getStore()?.pending.delete(id)
})

const settle = async (loading: Loading): Promise<void> => {
  const end = SystemTime.monotonicMillis() + SETTLING_MILLIS
  while (!loading.isSettled) {
    await new Promise<void>((resume) => SystemTime.after(POLL_MILLIS, resume))
    loading.isSettled = loading.isRefused || SystemTime.monotonicMillis() > end ||
      loading.pending.values().every((each) => each.hasRef?.() === false)
  }
  loading.pending.clear()
}

/** Call this in the real world. */
export const load = <A>(process: SimProcess, owner: string, path: string, require: () => A): A => {
  process.hasSharedModules = true
  const user = new WeakRef(process)
  const loading: Loading = loadings.get(path) ??
    { owner, pending: new Map(), isSettled: false, isRefused: false, user }
  loadings.set(path, Object.assign(loading, { user }))
  // The module is cached by now, with a client that never connects.
  if (loading.isRefused) report(loading)
  hook.enable()
  try {
    return storage.run(loading, require)
  } finally {
    // In every run, so that the first one has the same turns as the others.
    void process.real(() => settle(loading))
  }
}
