/**
 * What all parts of a simulation share: the scenario, the time, the random choices, the recorder
 * and the first violation.
 */
import type { Scenario } from "../faults/Scenario.ts"
import type { Known } from "../oracles/ReadOracle.ts"
import type { Violation } from "../report/Report.ts"
import type { Strategy } from "./Chooser.ts"
import { Chooser } from "./Chooser.ts"
import { Marks } from "./Marks.ts"
import type { EventDetails, Range } from "./Recorder.ts"
import { Recorder } from "./Recorder.ts"
import { ReadyTasks } from "./SimScheduler.ts"
import { Timeline } from "./Timeline.ts"

/** Minimum number of messages without progress before a livelock is reported. */
const IDLE_MESSAGES = 3_000

/** Livelock threshold: messages without progress, as a multiple of the normal heartbeat traffic. */
const IDLE_FACTOR = 6

export class World {
  readonly scenario: Scenario
  readonly chooser: Chooser
  readonly timeline: Timeline
  readonly tasks: ReadyTasks
  readonly recorder: Recorder
  readonly marks = new Marks()
  /** Index of the last committed command, and highest term with a leader. Set by Oracles.ts. */
  readonly known: Known = { index: 0, term: 0 }
  /** The feature level of the last command that a node has applied. Set by Oracles.ts. */
  featureLevel = 0
  /** Gets what `record` gets, also outside of the recorded range. */
  observer: ((details: EventDetails) => void) | undefined
  #violation: Violation | undefined
  #progressMicros = 0
  #idleMessages = 0
  #expectedMessages = 0

  constructor(scenario: Scenario, strategy: Strategy, recorded: Range | undefined) {
    this.scenario = scenario
    this.chooser = new Chooser(strategy)
    this.timeline = new Timeline(scenario, this.chooser)
    this.tasks = new ReadyTasks(this.chooser)
    this.recorder = new Recorder(recorded)
  }

  get nowMicros(): number {
    return this.timeline.nowMicros
  }

  get violation(): Violation | undefined {
    return this.#violation
  }

  /**
   * Reports a violation. Only the first one counts: the run ends after the event in which it
   * happened.
   */
  violate(oracle: string, message: string): void {
    if (this.#violation !== undefined) return
    const atMicros = this.nowMicros
    this.#violation = { oracle, message, atMicros, event: this.recorder.events }
    this.record({ _tag: "Violation", oracle, text: message })
  }

  /**
   * Call this when something has happened that a user or an operator would notice. Messages sent
   * before it no longer count towards a livelock.
   */
  progressed(): void {
    this.#progressMicros = this.nowMicros
    this.#idleMessages = 0
    this.#expectedMessages = 0
  }

  /** Allows `count` more messages before the next progress, because a fault causes them. */
  expectMessages(count: number): void {
    this.#expectedMessages += count
  }

  /**
   * Counts a sent message. Reports a livelock if, since the last progress, far more messages were
   * sent than heartbeats and faults can explain.
   */
  sent(): void {
    const unexpected = ++this.#idleMessages - this.#expectedMessages
    if (unexpected < IDLE_MESSAGES) return
    const { heartbeatMillis, nodes } = this.scenario
    const idleMillis = (this.nowMicros - this.#progressMicros) / 1_000
    const heartbeats = 2 * nodes * (1 + idleMillis / heartbeatMillis)
    if (unexpected < IDLE_FACTOR * heartbeats) return
    const messages = `${this.#idleMessages} messages in ${Math.floor(idleMillis)} ms`
    this.violate("livelock", `${messages} without any progress`)
  }

  record(details: EventDetails): void {
    this.recorder.add(this.nowMicros, details)
    this.observer?.(details)
  }
}
