/** Calls that have failed or were interrupted, and leave something in their open scope. */
import type { Mutant } from "./Mutant.js"

const file = "effect/AbandonedCalls.medium.test.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "E80",
    title: "A request for a lease that has failed stays in the queue until its scope closes",
    source: "analysis",
    file: "cache/Lease.ts",
    find: "    leases.release(lease)\n    yield* sent(loading.afterIo)\n    yield* scope ===",
    replace: "    if (Exit.hasInterrupts(exit)) yield* scope ===",
    test: { file, name: "acquire holds nothing after it gives up on another holder" }
  },
  {
    id: "E82",
    title: "A claim stays taken if the computation of getOrSet fails or is interrupted",
    source: "analysis",
    file: "access/leases/SharedComputations.ts",
    find: "(lease) => Effect.sync(() => this.#leases.release(lease))",
    replace:
      "(lease, exit) => Effect.sync(() => exit._tag === \"Success\" && this.#leases.release(lease))",
    test: { file, name: "getOrSet holds nothing after it is interrupted while it works" }
  },
  {
    id: "E83",
    title: "An interrupted subscribe collects messages until its scope closes",
    source: "analysis",
    file: "cache/Channels.ts",
    find: "}).pipe(releasedOnError)",
    replace: "})",
    test: { file, name: "subscribe leaves no subscription if it is interrupted" }
  },
  {
    id: "E84",
    title: "An interrupted subscribe of layerRedis collects messages until its scope closes",
    source: "analysis",
    file: "adapters/effect/Redis.ts",
    find: "() => Fiber.interrupt(listening)",
    replace: "() => Effect.void",
    test: {
      file,
      name: "subscribe of layerRedis leaves no subscription if it is interrupted"
    }
  }
]
