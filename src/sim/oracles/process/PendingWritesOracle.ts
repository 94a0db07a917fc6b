/**
 * Checks the pending writes of a node (node/requests/Writes.ts): its counters must equal the sums
 * over those writes, and no write of a Redis connection may pass that of a client that had left.
 * A node that has had no leader for 2 s must not keep the unsent writes of such a client.
 */
import type { Node } from "../../../node/Node.ts"
import type { Sender } from "../../../node/requests/Sender.ts"
import type { Waiting } from "../../../node/requests/WaitingWrites.ts"
import type { Writes } from "../../../node/requests/Writes.ts"
import { toTicks } from "../../../node/Ticker.ts"
import type { Machine } from "../../Application.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

interface Open {
  readonly sender: Sender
  isPassed: boolean
}

/**
 * Orphans are due for refusal after `ticks` without a leader. With `manyWrites` or more waiting
 * writes, a node may put off its review.
 */
const ORPHANS = { ticks: toTicks(2_000), manyWrites: 1_024 }

const bytesOf = (all: ReadonlyArray<{ readonly bytes: number }>): number =>
  all.reduce((sum, { bytes }) => sum + bytes, 0)

export class PendingWritesOracle implements StepOracle {
  writes: Pick<Writes, "inspect"> | undefined
  readonly #world: World
  readonly #trials: Machine["trials"]
  readonly #open = new Set<Open>()
  /** The senders that have had writes since the last check. */
  readonly #senders = new Set<Sender>()
  #leaderlessSince = Infinity
  /** The writes that the node had to refuse after its last tick. */
  #due = new Set<Waiting>()

  constructor(world: World, { trials }: Machine) {
    this.#world = world
    this.#trials = trials
  }

  watch(node: Node["Service"]): Node["Service"] {
    const write: typeof node.write = (command, answer, before, sender, hold) => {
      if (sender !== undefined) this.#senders.add(sender)
      if (sender?.isRedisConnection !== true || this.#trials?.isVerdict(command) === true) {
        return node.write(command, answer, before, sender, hold)
      }
      const orphans = [...this.#open].filter((each) => each.sender.hasEnded)
      const open = { sender, isPassed: false }
      this.#open.add(open)
      const answered: typeof answer = (outcome) => {
        this.#open.delete(open)
        if (outcome._tag === "Done") this.#applied(node, open, orphans)
        answer(outcome)
      }
      node.write(command, answered, before, sender, hold)
    }
    return { ...node, write }
  }

  #applied(node: Node["Service"], { isPassed, sender }: Open, orphans: ReadonlyArray<Open>): void {
    for (const orphan of orphans) orphan.isPassed = true
    if (!isPassed || sender.isBulk) return
    const what = "applies a write of a closed connection after a write that came later"
    this.#world.violate("pipeline-order", `${node.status().id} ${what}`)
  }

  #checkOrphans(
    { after: { config, leader, now }, before }: Stepped,
    unsent: ReadonlyArray<Waiting>
  ): void {
    if (unsent.some((write) => this.#due.has(write))) {
      this.#world.violate(
        "left-client",
        `${config.id} has no leader, but keeps the unsent write of a closed connection`
      )
    }
    this.#leaderlessSince = leader === undefined ? Math.min(this.#leaderlessSince, now) : Infinity
    const isDue = now > before.now && now - this.#leaderlessSince >= ORPHANS.ticks &&
      unsent.length < ORPHANS.manyWrites
    this.#due = new Set(isDue ? unsent.filter(({ sender }) => sender?.hasEnded) : [])
  }

  check(stepped: Stepped): void {
    const { before: { config }, event } = stepped
    if (event._tag !== "Tick" || this.writes === undefined) return
    const expect = (name: string, counted: number, sum: number): void => {
      if (counted === sum) return
      this.#world.violate("bounded", `${config.id} counts ${counted} ${name}, but has ${sum}`)
    }
    const { bytes, late, light, sent, sentBytes, waiting } = this.writes.inspect()
    const unsent = waiting.all()
    this.#checkOrphans(stepped, unsent)
    const all = [...unsent, ...sent]
    const passing = all.filter(({ priority }) => priority === "Light")
    expect("waiting writes", waiting.size, unsent.length)
    expect("pending bytes", bytes, bytesOf(all))
    expect("sent bytes", sentBytes, bytesOf(sent))
    expect("light writes", light.count, passing.length)
    expect("light bytes", light.bytes, bytesOf(passing))
    expect("late writes", late, all.filter(({ priority }) => priority === "Late").length)
    for (const { sender } of all) if (sender !== undefined) this.#senders.add(sender)
    for (const sender of this.#senders) {
      const own = all.filter((write) => write.sender === sender)
      const heldBack = unsent.filter((write) => write.sender === sender && !write.priority)
      expect("writes of a sender", sender.pending, own.length)
      expect("held-back writes of a sender", sender.heldBack, heldBack.length)
      if (own.length === 0) this.#senders.delete(sender)
    }
  }
}
