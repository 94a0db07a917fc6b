/** Counts the marks that show whether a run has reached admission (base/Admission.ts). */
import type { Node } from "../../node/Node.ts"
import type { World } from "../engine/World.ts"

/** A refusal after this share of the timeout is due to neither a full queue nor a deadline. */
const EARLY = { least: 0.2, most: 0.8 }

export const watch = (world: World, node: Node["Service"]): Node["Service"] => {
  const { marks, scenario: { disk, requestTimeoutMillis } } = world
  if (disk.bytesPerSecond === undefined) return node
  const write: typeof node.write = (command, answer, before, sender, hold) => {
    const calledMicros = world.nowMicros
    const answered: typeof answer = (outcome) => {
      const waited = (world.nowMicros - calledMicros) / (1_000 * requestTimeoutMillis)
      const isOverloaded = outcome._tag === "Refused" && outcome.reason === "Overloaded"
      if (isOverloaded && waited > EARLY.least && waited < EARLY.most) {
        marks.hit("write refused before its deadline")
      } else if (outcome._tag === "Done" && sender?.isBulk === true && waited > 1) {
        marks.hit("bulk load outlasted the timeout")
      }
      answer(outcome)
    }
    node.write(command, answered, before, sender, hold)
  }
  return { ...node, write }
}
