/**
 * Bugs in the leases of applications, and in values that are computed once for all processes.
 */
import type { Mutant } from "./Mutant.ts"

const own = (
  id: string,
  title: string,
  file: string,
  find: string,
  replace: string
): Mutant => ({ id, title, source: "analysis", file, find, replace })

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "A01",
    "A lease is granted to the request that came last",
    "kv/leases/LeaseQueue.ts",
    "    const first = this.#first\n",
    "    const first = this.#last\n"
  ),
  own(
    "A02",
    "Each lease has its own fencing tokens, which begin anew when nobody holds it",
    "kv/leases/Leases.ts",
    "queue.grant(request, ++this.lastToken)",
    "queue.grant(request, this.lastToken = 1 + Math.max(0, ...queue.holders.keys()))"
  ),
  own(
    "A03",
    "A snapshot does not contain the last fencing token",
    "kv/store/StoreSnapshot.ts",
    "  FixedIntegers.writeInteger(lastToken, head, TOKEN_AT)\n",
    ""
  ),
  own(
    "A07",
    "A lease ends although it was renewed after the leader had proposed its end",
    "kv/leases/Leases.ts",
    "if (owner?.renewal !== renewal) continue",
    "if (owner === undefined || renewal < 0) continue"
  ),
  own(
    "A08",
    "Deleting a key that does not exist invalidates no computation",
    "kv/store/Database.ts",
    "    this.reports.written(key)\n    return this.#remove(key)\n",
    "    if (this.keys.get(key) !== undefined) this.reports.written(key)\n" +
      "    return this.#remove(key)\n"
  ),
  own(
    "A09",
    "A request that depends on a lease is carried out after the lease has ended",
    "kv/Entry.ts",
    "return leases.isHeld(command.name, command.token)",
    "return leases.isHeld(command.name, command.token) || command.token > 0"
  ),
  own(
    "A10",
    "A request whose outcome is not known is not released",
    "cache/locks/LeaseKeeper.ts",
    "      this.release(own)\n",
    ""
  ),
  own(
    "A11",
    "The first look for a value may show an old state",
    "cache/getorset/SharedComputations.ts",
    "work.look(false)",
    "work.look(true)"
  ),
  own(
    "A12",
    "The leader never ends the leases of a dead process",
    "kv/leases/LeaseTimeouts.ts",
    "Math.min(this.#dueMillis, seen.atMillis + ttlMillis)",
    "Infinity"
  ),
  own(
    "A13",
    "A snapshot contains the waiting requests in another order",
    "kv/leases/Leases.ts",
    "[queue.holders.values(), queue.waiting()]",
    "[queue.holders.values(), [...queue.waiting()].reverse()]"
  ),
  own(
    "A14",
    "Deleting keys by a prefix invalidates only the computation of the key that equals the prefix",
    "kv/leases/Leases.ts",
    "if (name.startsWith(start)) this.#clear(name)",
    "if (prefix === \"\" ? name.startsWith(start) : name === start) this.#clear(name)"
  )
]
