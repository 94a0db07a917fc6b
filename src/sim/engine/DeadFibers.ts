/**
 * Releases the fibers of crashed processes, which would otherwise keep their whole cluster in
 * memory as long as the program runs. Effect keeps each fiber that was started at the top level, or
 * for a scope, in a set until the fiber ends. The fibers of a crashed process never end, because
 * none of their code may run again, finalizers included.
 *
 * The set is not part of Effect's public API. Effect keeps it in a global map, so that several
 * copies of Effect in one program share it. `release` finds it there by its key. If a version of
 * Effect keeps the set elsewhere, the memory is not released, and a test detects that.
 */
import { type Fiber, FiberRef, GlobalValue } from "effect"
import { SimScheduler } from "./SimScheduler.js"

const GLOBAL_SCOPE = Symbol.for("effect/FiberScope/Global")

interface GlobalScope {
  readonly roots: Set<Fiber.Fiber<unknown, unknown>>
}

const ownRoots = (): GlobalScope["roots"] =>
  GlobalValue.globalValue(GLOBAL_SCOPE, (): GlobalScope => ({ roots: new Set() })).roots

/** Also that of an application's Effect 3, which a bundle with its own Effect does not share. */
export const allRoots = (): ReadonlySet<GlobalScope["roots"]> => {
  const other: GlobalScope | undefined = Reflect.get(globalThis, "effect/GlobalValue")?.get(
    GLOBAL_SCOPE
  )
  return new Set([ownRoots(), other?.roots ?? ownRoots()])
}

/** Removes the fibers of all crashed processes from Effect's set. */
export const release = (): void => {
  const roots = ownRoots()
  for (const fiber of roots) {
    const scheduler = fiber.getFiberRef(FiberRef.currentScheduler)
    if (scheduler instanceof SimScheduler && scheduler.state === "Dead") roots.delete(fiber)
  }
}
