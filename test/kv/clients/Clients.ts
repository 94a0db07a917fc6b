/** A replica, and the commands that clients send to it. */
import type { Credentials } from "../../../src/contract/ClientCommand.ts"
import * as Command from "../../../src/contract/Command.ts"
import type { TakeLease } from "../../../src/contract/LeaseCommand.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as Outcome from "../../../src/contract/Outcome.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { shown } from "../types/Replica.ts"

export const SECRET = "0123456789abcdef"

export const words = (line: string) => Command.words(...line.split(" "))

export const call = (line: string): Command.Call => ({ _tag: "Call", words: words(line) })

export const take = (name: string, process = 1): TakeLease => ({
  _tag: "TakeLease",
  process,
  node: "shop",
  number: 1,
  ttlMillis: 5_000,
  permits: 1,
  mode: "Wait",
  name
})

/** Without a `command`, the sequence number is given up. */
export const once = (
  credentials: Credentials,
  sequence: number,
  command?: Command.Command,
  answered = 0
): Command.Command => ({
  _tag: "Once",
  ...credentials,
  sequence,
  answered,
  command: command === undefined ? new Uint8Array() : Command.encode(command)
})

export class Replica {
  readonly store = new Store()
  index = 0

  apply(command: Command.Command, isAsked = true, level = Levels.CLIENTS): Uint8Array {
    return Machine.apply(this.store, Command.encode(command), ++this.index, level, isAsked)
  }

  run(command: Command.Command, level?: number) {
    return shown(EncodedReply.read(this.apply(command, true, level)))
  }

  open(idleMillis = 60_000): Credentials {
    const client = this.run({ _tag: "OpenClient", secret: SECRET, idleMillis }) as number
    return { client, secret: SECRET }
  }

  /** The outcome's tag, or what it says of an applied write. */
  write(...given: Parameters<typeof once>) {
    const outcome = Outcome.decode(this.apply(once(...given)))!
    if (outcome._tag !== "Applied") return outcome._tag
    const { index, reply, revision } = outcome
    return { index, revision, reply: reply && shown(EncodedReply.read(reply)) }
  }
}
