/** Adds the outcome of each request to a node to the trace hash, whoever has sent the request. */
import type { Node } from "../../node/Node.ts"
import type { Recorder } from "../engine/Recorder.ts"

export const watch = (recorder: Recorder, node: Node["Service"]): Node["Service"] => {
  const hashed = <Outcome>(answer: (outcome: Outcome) => void) => (outcome: Outcome): void => {
    recorder.mixValue(outcome)
    answer(outcome)
  }
  return {
    ...node,
    write: (command, answer, ...rest) => node.write(command, hashed(answer), ...rest),
    read: (answer, ...rest) => node.read(hashed(answer), ...rest),
    hold: (hold, answer) => node.hold(hold, hashed(answer)),
    transfer: (to, answer) => node.transfer(to, hashed(answer)),
    snapshot: (answer) => node.snapshot(hashed(answer)),
    changeMembers: (change, answer) => node.changeMembers(change, hashed(answer))
  }
}
