/**
 * A simulated Redis client, for the life of one connection. It sends pipelines, sometimes without
 * waiting for the last, and leaves at any moment: by closing its sending side, or by a reset.
 */
import type { Rng } from "../engine/Rng.ts"
import { EPOCH_MILLIS } from "../engine/SimClock.ts"
import type { SimScheduler } from "../engine/SimScheduler.ts"
import { NO_NODE } from "../engine/Timeline.ts"
import type { World } from "../engine/World.ts"
import type { Request } from "./RedisRequests.ts"
import * as RedisRequests from "./RedisRequests.ts"
import * as Replies from "./Replies.ts"
import type { Ending } from "./SimSocket.ts"
import { SimSocket } from "./SimSocket.ts"
import type { LeaderTime, Moment, Transcript } from "./Transcript.ts"

/** Mean times between two pipelines, and until a client leaves. */
const GAPS_MICROS = [20_000, 80_000] as const
const LIVES_MICROS = [200_000, 3_000_000] as const

const PIPELINE_LENGTHS = [1, 1, 3, 8] as const

/**
 * Limit on missing replies, at which even a client that does not wait for replies stops sending.
 */
const UNANSWERED_LIMIT = 12

/** Share of the pipelines that a bulk load follows, if the disks have a throughput. */
const BULK_PER_MILLE = 100

export interface Dependencies {
  readonly world: World
  readonly rng: Rng
  readonly name: string
  readonly scheduler: SimScheduler
  readonly delayMicros: () => number
  readonly leaderTime: () => LeaderTime | undefined
  /** Returns a tag that is unique in the run. */
  readonly nextTag: () => string
  /** Called once, when the client has lost or given up its connection. */
  readonly left: () => void
}

export class RedisClient {
  readonly transcript: Transcript
  readonly socket: SimSocket
  readonly #deps: Dependencies
  #state: "Sending" | "Reading" | "Gone" = "Sending"
  #answered = 0
  #unparsed = ""

  constructor(deps: Dependencies) {
    this.#deps = deps
    this.transcript = {
      name: deps.name,
      habits: RedisRequests.drawHabits(deps.rng),
      calls: [],
      pushes: [],
      hasMetSnapshot: false
    }
    this.socket = new SimSocket({
      ...deps,
      received: (text) => this.#received(text),
      closed: (how) => this.#closed(how)
    })
  }

  /** Describes what the client still waits for. */
  get awaited(): string {
    const { calls, name } = this.transcript
    const words = calls[this.#answered]?.request.words.join(" ")
    return `${name} still waits for ${words === undefined ? "the end" : `the reply to ${words}`}`
  }

  start(): void {
    const { rng, world: { nowMicros, scenario } } = this.#deps
    this.#send(RedisRequests.greeting(this.transcript.habits))
    this.#work(rng.oneOf(GAPS_MICROS), rng.chance(500) ? 0 : UNANSWERED_LIMIT)
    const lifeMicros = rng.exponential(rng.oneOf(LIVES_MICROS))
    this.#after(Math.min(lifeMicros, scenario.safetyMicros - nowMicros), () => {
      if (this.#state !== "Sending") return
      this.#state = "Reading"
      if (rng.chance(600)) return this.socket.client.end()
      this.socket.client.reset()
      this.#leave()
    })
  }

  #after(micros: number, run: () => void): void {
    this.#deps.world.timeline.after(micros, NO_NODE, "Redis client", run)
  }

  #now(): Moment {
    const { known, nowMicros } = this.#deps.world
    return { micros: nowMicros, committed: known.index, leader: this.#deps.leaderTime() }
  }

  #work(gapMicros: number, unansweredLimit: number): void {
    const { rng, nextTag, world } = this.#deps
    const { calls, habits } = this.transcript
    this.#after(rng.exponential(gapMicros), () => {
      if (this.#state !== "Sending") return
      const nowMillis = EPOCH_MILLIS + Math.floor(world.nowMicros / 1_000)
      const draw = () => RedisRequests.draw({ rng, habits, nowMillis, tag: nextTag() })
      if (calls.length - this.#answered <= unansweredLimit) {
        this.#send(Array.from({ length: rng.oneOf(PIPELINE_LENGTHS) }, draw).flat())
        if (world.scenario.disk.bytesPerSecond !== undefined && rng.chance(BULK_PER_MILLE)) {
          this.#send(RedisRequests.bulkLoad(rng, nextTag))
        }
      }
      this.#work(gapMicros, unansweredLimit)
    })
  }

  #send(requests: ReadonlyArray<Request>): void {
    const sent = this.#now()
    for (const request of requests) this.transcript.calls.push({ request, sent })
    this.socket.client.write(requests.map(RedisRequests.encode).join(""))
  }

  #received(text: string): void {
    this.#deps.world.recorder.mixValue(text)
    if (this.#state === "Gone") return
    this.#unparsed += text
    for (let next; (next = Replies.parse(this.#unparsed, 0)) !== undefined;) {
      this.#unparsed = this.#unparsed.slice(next.end)
      this.#take(next)
    }
  }

  #take({ isPush, reply }: Replies.Parsed): void {
    const { transcript } = this
    const { calls, name, pushes } = transcript
    if (isPush && reply![0] !== "subscribe") return void pushes.push(reply)
    const call = calls[this.#answered++]
    const { world } = this.#deps
    if (call === undefined) {
      return world.violate("answered-once", `${name} gets ${Replies.show(reply)} for no request`)
    }
    call.answer = { reply, at: this.#now(), pushes }
    transcript.pushes = []
    world.progressed()
  }

  #closed(how: Ending): void {
    this.#deps.world.recorder.mixValue(how)
    if (this.#state === "Gone") return
    if (this.#state === "Sending") this.socket.client.end()
    this.transcript.ending = how
    this.#leave()
  }

  #leave(): void {
    this.#state = "Gone"
    this.#deps.left()
  }
}
