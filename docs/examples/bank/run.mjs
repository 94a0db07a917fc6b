/**
 * One process of the bank. It makes random transfers until it is ended, and checks the invariants
 * after each of them. All three processes share the accounts:
 *
 *   node docs/examples/bank/run.mjs n1 & node docs/examples/bank/run.mjs n2 & node docs/examples/bank/run.mjs n3
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Effect, Random } from "effect"
import { StateMachine } from "raftcache"
import { Bank, invariants, owners } from "./Bank.mjs"

/** Number of transfers between two lines of output. */
const STEP = 20

const [, , id, peers = "n1=127.0.0.1:7301,n2=127.0.0.1:7302,n3=127.0.0.1:7303"] = process.argv

const transfer = Effect.gen(function*() {
  const [from, to] = yield* Random.shuffle(owners)
  return yield* Bank.submit({ from, to, amount: yield* Random.nextIntBetween(1, 100) })
})

const check = Effect.gen(function*() {
  for (const [name, holds] of Object.entries(invariants)) {
    if (!(yield* Bank.read(holds))) yield* Effect.die(new Error(`broken: ${name}`))
  }
})

const program = Effect.gen(function*() {
  for (let done = 1;; done++) {
    // After an unknown outcome the transfer may have been made. The invariants hold in any case.
    yield* Effect.catchTag(transfer, "UnknownOutcome", ({ message }) => Effect.logWarning(message))
    yield* check
    const { leader, term } = yield* Bank.status
    if (done % STEP === 0) {
      console.log(`${done} transfers, all invariants hold (${leader} leads term ${term})`)
    }
  }
})

const BankLive = StateMachine.layer(Bank, { id, peers, data: `./data/bank-${id}` })
Effect.raceFirst(program, Bank.stopped).pipe(Effect.provide(BankLive), NodeRuntime.runMain)
