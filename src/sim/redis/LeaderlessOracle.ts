/** Checks that a process ends a connection for lack of a leader only when it may do so. */
import type { Node, Status } from "../../node/Node.js"
import type { Connection } from "../../redis/server/Connection.js"
import type { Host } from "../cluster/Host.js"
import type { World } from "../engine/World.js"
import type { Transcript } from "./Transcript.js"

const LEAST_MICROS = 5_000_000

export const make = (world: World, { clock }: Host, node: Node["Type"]) => {
  let ledMicros = world.nowMicros
  /** For the server, which calls it in each of its checks. */
  const status = (): Status => {
    if (node.state().leader !== undefined) ledMicros = world.nowMicros
    return node.status()
  }
  const watch = (connection: Connection, transcript: Transcript): void => {
    const sendAway = connection.sendAway.bind(connection)
    connection.sendAway = () => {
      if (!sendAway()) return false
      const { habits: { reads }, name } = Object.assign(transcript, { isSentAway: true })
      const micros = (world.nowMicros - ledMicros) * (1 + clock.drift / 1_000_000)
      if (micros < LEAST_MICROS || reads === "stale" || node.meters!.leaderChanges === 0) {
        const after = `${Math.floor(micros / 1_000)} ms without a leader`
        world.violate("kept-clients", `${name} (${reads} reads) is ended after ${after}`)
      }
      world.marks.hit("connection ended for lack of a leader")
      return true
    }
  }
  return { status, watch }
}
