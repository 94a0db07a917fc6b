/** Writes the claims and fills of a loading cache. Those of one turn are one entry of the log. */
import type { WriteOutcome } from "../../../access/Access.ts"
import { Queue } from "../../../base/Queue.ts"
import * as Command from "../../../contract/Command.ts"
import type { Batched } from "../../../contract/LeaseCommand.ts"
import { BATCH_LIMIT, BATCHED_TAGS_LIMIT, stores } from "../../../contract/LeaseCommand.ts"
import * as Levels from "../../../contract/Levels.ts"
import * as EncodedReply from "../../../contract/replies/EncodedReply.ts"
import type { Cluster } from "./Ports.ts"

/** A batch takes no further command once it has this size. */
const BATCH_BYTES = 512 * 1024

/**
 * Limits on the unanswered bytes and commands. Nothing more is sent while either is reached. A
 * whole burst would hold up the other requests of the process, and take more claims than the
 * cluster has room for.
 */
const WINDOW_BYTES = 4 * BATCH_BYTES
const WINDOW_COMMANDS = 2 * BATCH_LIMIT

/** For how long each command is a batch of its own after the cluster has refused a whole batch. */
const UNBATCHED_MILLIS = 10_000

export interface Write {
  readonly command: Batched
  /** Runs in the turn of the node or the client. */
  readonly answer: (outcome: WriteOutcome) => void
}

/** Is called when the write can leave. Returns undefined if it is not wanted any more. */
export type MakeWrite = () => Write | undefined

const sizeOf = ({ command }: Write): number => {
  if (command._tag === "TakeLease") return command.name.length
  if (command._tag === "ShareClaim") return command.key.length
  return command.tags.reduce((sum, tag) => sum + tag.length, command.key.length) +
    command.value.length
}

/** `item` follows the replies of a batch's commands, if the cluster names its level. */
const levelIn = (item: Uint8Array | undefined): number => {
  const reply = item && EncodedReply.read(item)
  return reply?._tag === "Integer" ? Number(reply.value) : 0
}

export class Batches {
  /** Whether the cluster had `Levels.NESTED_VALUES` at the last batch, such as that of a claim. */
  hasImplicitTags = false
  readonly #cluster: Cluster
  readonly #claims = new Queue<MakeWrite>()
  readonly #endings = new Queue<MakeWrite>()
  #isDue = false
  #unansweredBytes = 0
  #unanswered = 0
  #mayBatch = true

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  addClaim(make: MakeWrite): void {
    this.#claims.add(make)
    this.#schedule()
  }

  /** For a write that ends a claim. It leaves before any that asks for a new one. */
  addEnding(make: MakeWrite): void {
    this.#endings.add(make)
    this.#schedule()
  }

  #canSend(): boolean {
    return !(this.#endings.isEmpty && this.#claims.isEmpty) &&
      this.#unanswered < WINDOW_COMMANDS && this.#unansweredBytes < WINDOW_BYTES
  }

  #schedule(): void {
    if (this.#isDue || !this.#canSend()) return
    this.#isDue = true
    this.#cluster.turns.later(this.#flush)
  }

  readonly #flush = (): void => {
    const batch: Array<Write> = []
    for (let [count, bytes] = [0, 0]; count < BATCH_LIMIT && bytes < BATCH_BYTES;) {
      const make = this.#endings.take() ?? this.#claims.take()
      if (make === undefined) break
      const write = make()
      if (write === undefined) continue
      count++
      bytes += sizeOf(write)
      const { answer, command } = write
      if (stores(command) && command.tags.length > BATCHED_TAGS_LIMIT) {
        this.#send(Command.encode(command), 1, answer)
      } else if (!this.#mayBatch || sizeOf(write) > BATCH_BYTES) this.#sendBatch([write])
      else batch.push(write)
    }
    if (batch.length > 0) this.#sendBatch(batch)
    this.#isDue = false
    this.#schedule()
  }

  /** A node rejects a whole batch if the user may not write one of its keys. */
  #sendBatch(writes: ReadonlyArray<Write>): void {
    const commands = writes.map(({ command }) => command)
    this.#send(Command.encode({ _tag: "Batch", commands }), writes.length, (outcome) => {
      const items = outcome._tag === "Done" ? EncodedReply.itemsOf(outcome.answer) : undefined
      if (outcome._tag === "Done" && items !== undefined) {
        this.hasImplicitTags = levelIn(items[writes.length]) >= Levels.NESTED_VALUES
        for (const [at, { answer }] of writes.entries()) answer({ ...outcome, answer: items[at]! })
      } else if (outcome._tag === "Rejected" && writes.length > 1) this.#split(writes)
      else for (const { answer } of writes) answer(outcome)
    })
  }

  #split(writes: ReadonlyArray<Write>): void {
    if (this.#mayBatch) this.#cluster.alarms.after(UNBATCHED_MILLIS, () => this.#mayBatch = true)
    this.#mayBatch = false
    for (const write of writes) this.#sendBatch([write])
  }

  #send(command: Uint8Array, count: number, answer: (outcome: WriteOutcome) => void): void {
    const { length } = command
    this.#unanswered += count
    this.#unansweredBytes += length
    // The flights watch for an outage themselves, but cannot tell silence from a long queue.
    const unwatch = this.#cluster.outages.watch(() => {})
    const answered = this.#cluster.outages.slowWrites.sent()
    this.#cluster.write(command, (outcome) => {
      unwatch()
      answered()
      this.#unanswered -= count
      this.#unansweredBytes -= length
      answer(outcome)
      this.#schedule()
    })
  }
}
