/**
 * A state machine of an application: accounts, and transfers between them. It is a pure function, so
 * it runs in the processes of a cluster (run.mjs) and in simulated ones (check.mjs) alike.
 */
import { HashMap, Option, Schema } from "effect"
import { StateMachine } from "raftcache"

export const owners = ["ann", "bob", "cid"]
const OPENING = 100

const Transfer = Schema.Struct({
  from: Schema.Literals(owners),
  to: Schema.Literals(owners),
  amount: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 100 }))
})

const balanceOf = (accounts, owner) => Option.getOrElse(HashMap.get(accounts, owner), () => 0)

export const Bank = StateMachine.make({
  name: "bank",
  command: Transfer,
  initial: HashMap.fromIterable(owners.map((owner) => [owner, OPENING])),
  apply: (accounts, { amount, from, to }) => {
    if (balanceOf(accounts, from) < amount) return [accounts, "refused"]
    const paid = HashMap.set(accounts, from, balanceOf(accounts, from) - amount)
    return [HashMap.set(paid, to, balanceOf(paid, to) + amount), "done"]
  },
  part: Schema.Tuple([Schema.String, Schema.Int]),
  snapshot: (accounts) => HashMap.entries(accounts),
  restore: (parts) => HashMap.fromIterable(parts)
})

/** What must hold after every transfer. */
export const invariants = {
  "the sum stays": (accounts) =>
    HashMap.reduce(accounts, 0, (sum, balance) => sum + balance) === OPENING * owners.length,
  "no account is overdrawn": (accounts) => HashMap.every(accounts, (balance) => balance >= 0)
}
