/** Uses a state machine of its own, with promises and with Effect 4. */
import { Effect, Schema } from "effect"
import assert from "node:assert/strict"
import { StateMachine } from "raftcache/effect4"
import { openMachine, openMemoryMachine } from "raftcache/promise"

const sum = {
  name: "sum" as const,
  initial: 0,
  apply: (state: number, added: number): [number, number] => [state + added, state + added],
  snapshot: (state: number) => [state],
  restore: ([state]: Iterable<number>) => state
}

// oxlint-disable-next-line import/namespace -- the linter reads Effect 3
const standard = Schema.toStandardSchemaV1(Schema.Number)

export const run = async (data: string, peers: string): Promise<void> => {
  const definition = { ...sum, command: standard, part: standard }
  const options = { id: "n1", peers, data, requestTimeout: 60_000, log: () => {} }
  for (
    const open of [() => openMemoryMachine(definition), () => openMachine(definition, options)]
  ) {
    const machine = await open()
    assert.equal(await machine.submit(2, { timeout: "1m" }) satisfies number, 2)
    assert.equal(await machine.read(String), "2")
    await machine.close()
  }

  const Sum = StateMachine.make({ ...sum, command: Schema.Number, part: Schema.Number })
  const program = Effect.andThen(Sum.submit(3), Sum.read((state) => -state))
  assert.equal(await Effect.runPromise(Effect.provide(program, StateMachine.layerMemory(Sum))), -3)
}
