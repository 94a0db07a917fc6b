/** Calls that have failed or were interrupted, and leave something in their open scope. */
import type { Mutant } from "./Mutant.js"

const file = "effect4/AbandonedCalls.medium.test.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "E80",
    title: "A request for a lease that has failed stays in the queue until its scope closes",
    source: "analysis",
    file: "cache/Lease.ts",
    find: "    leases.release(lease)\n    yield* sent(loading.afterIo)\n    yield* scope ===",
    replace: "    if (Exit.isInterrupted(exit)) yield* scope ===",
    test: { file, name: "Effect 3 acquire holds nothing after it gives up on another holder" }
  },
  {
    id: "E81",
    title: "An interrupted call of Effect 4 keeps its request for a lease until its scope closes",
    source: "analysis",
    file: "effect4/Calls.ts",
    find: "Exit.isSuccess(exit) && exit.value !== undefined",
    replace: "!Exit.isSuccess(exit) || exit.value !== undefined",
    test: { file, name: "Effect 4 acquire holds nothing after it is interrupted while it waits" }
  },
  {
    id: "E82",
    title: "A claim stays taken if the computation of getOrSet fails or is interrupted",
    source: "analysis",
    file: "access/leases/SharedComputations.ts",
    find: "(lease) => Effect.sync(() => this.#leases.release(lease))",
    replace:
      "(lease, exit) => Effect.sync(() => exit._tag === \"Success\" && this.#leases.release(lease))",
    test: { file, name: "Effect 3 getOrSet holds nothing after it is interrupted while it works" }
  },
  {
    id: "E83",
    title: "An interrupted subscribe collects messages until its scope closes",
    source: "analysis",
    file: "cache/Messages.ts",
    find: "}).pipe(releasedOnError)",
    replace: "})",
    test: { file, name: "Effect 3 subscribe leaves no subscription if it is interrupted" }
  },
  {
    id: "E84",
    title: "An interrupted subscribe of layerRedis collects messages until its scope closes",
    source: "analysis",
    file: "effect4/Redis.ts",
    find: "() => Fiber.interrupt(listening)",
    replace: "() => Effect.void",
    test: {
      file,
      name: "Effect 4 subscribe of layerRedis leaves no subscription if it is interrupted"
    }
  }
]
