import { expect, it } from "vitest"
import { ClientWrites } from "../../../src/connect/server/ClientWrites.ts"
import * as ClientCommand from "../../../src/contract/ClientCommand.ts"
import * as Command from "../../../src/contract/Command.ts"
import { Meters } from "../../../src/node/Meters.ts"
import type { Status } from "../../../src/node/Node.ts"
import type { Sender } from "../../../src/node/requests/Sender.ts"

const once = (command: Uint8Array) =>
  ClientCommand.encode({ _tag: "Once", client: 1, secret: "", sequence: 7, answered: 0, command })

const INCR = once(Command.encodeCall(Command.words("INCR", "n")))

const make = () => {
  const [meters, shed, senders] = [new Meters(), [] as Array<number>, [] as Array<Sender>]
  const writes = new ClientWrites(
    { meters, write: (...given) => senders.push(given[3]!) },
    (sequence) => shed.push(sequence)
  )
  writes.write(INCR, () => {})
  const announce = () => writes.reported({ _tag: "Load", hasLongTimeout: false, refused: 3 })
  return { announce, meters, sender: senders[0]!, shed, writes }
}

it("a node sheds writes only for a client that has announced support", () => {
  const { announce, meters, sender, shed } = make()
  expect(sender.substitute!(INCR)).toBeUndefined()
  announce()
  expect(sender.substitute!(INCR)).toEqual(once(Uint8Array.of()))
  expect([shed, meters.overloadRefusals]).toEqual([[7], 3])
})

it("a node sheds no renewal of a lease", () => {
  const { announce, sender } = make()
  const renewal = once(Command.encode({ _tag: "RenewLeases", process: 1, released: [] }))
  announce()
  expect(sender.substitute!(renewal)).toBe(renewal)
})

it("a node keeps even a light client while its queue moves, unless it has few writes", () => {
  const { sender, writes } = make()
  const progress = [[20, 1], [20, 1], [1, 2]].map(([pendingWrites, appliedWrites]) => {
    sender.pending = 1
    return writes.takeProgress({ appliedWrites, pendingWrites } as Status)
  })
  expect(progress).toEqual([true, false, false])
})
