/** The queues of requests throw if their callers break an invariant, instead of going on. */
import { expect, it } from "vitest"
import * as Session from "../../../src/base/Session.ts"
import { Holds } from "../../../src/node/requests/Holds.ts"
import { OwnProposals } from "../../../src/node/requests/OwnProposals.ts"
import { Pipeline } from "../../../src/node/requests/Pipeline.ts"
import { SessionWrites } from "../../../src/node/requests/SessionWrites.ts"
import { WaitingWrites } from "../../../src/node/requests/WaitingWrites.ts"

const session = () => new SessionWrites({ client: "00", epoch: 1 })

const holdTwice = (): void => {
  const holds = new Holds()
  const hold = { command: new Uint8Array(1), sender: undefined, batch: undefined }
  for (const deadlineAt of [1, 2]) holds.add(hold, () => {}, deadlineAt)
}

const leadEarlierTerm = (): void => {
  const proposals = new OwnProposals("00")
  for (const term of [2, 1]) proposals.prepare(term, Session.make)
}

it.each<[string, () => unknown]>([
  ["the session has no write 1", () => session().takeUnsent()],
  ["the session has no write 0", () => session().resendNewestIfEmpty()],
  ["no write waits in the lane ordinary", () => new WaitingWrites().take()],
  ["a pipeline has more answers than requests", () => new Pipeline().shift()],
  ["a write was held twice", holdTwice],
  ["a leader of term 2 proposes in term 1", leadEarlierTerm]
])("throws: %s", (message, misuse) => expect(misuse).toThrow(message))
