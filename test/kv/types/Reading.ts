/** Runs a read in steps, as a connection does, while other commands write between the steps. */
import * as Command from "../../../src/contract/Command.ts"
import { ReplyEncoder } from "../../../src/contract/replies/ReplyEncoder.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import type { Replica } from "./Replica.ts"

/** The encoded reply, and the number of pauses. `between` is called before each step. */
export const readInSteps = ({ store }: Replica, line: string, between = (): unknown => 0) => {
  const words = Command.words(...line.split(" "))
  const reply = new ReplyEncoder()
  const context = { store, reply, index: 0, featureLevel: Infinity, draw: 0 }
  const steps = CommandTable.find(words)!.run(words, context)
  let pauses = -1
  do {
    between()
    pauses++
  } while (steps?.next().done === false)
  return { pauses, reply: Buffer.from(reply.take()).toString("latin1") }
}

export const workOf = ({ store }: Replica, line: string): number => {
  const words = Command.words(...line.split(" "))
  return CommandTable.find(words)!.work?.(words, store) ?? 0
}

/** The words that `wordOf` makes of the numbers below `count`. */
export const many = (count: number, wordOf: (at: number) => string): Array<string> =>
  Array.from({ length: count }, (_, at) => wordOf(at))
