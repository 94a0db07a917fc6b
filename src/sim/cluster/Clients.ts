/**
 * The clients of the simulated cluster. Most send one request at a time, to one node. A refused
 * request had no effect, so the client tries the next node. If a node dies during a write, the
 * outcome is unknown, and the client does not repeat the write. Only nodes retry such writes, in
 * sessions that prevent a write from being applied twice.
 */
import type { ReadOutcome, WriteOutcome } from "../../node/Node.ts"
import type { Application } from "../Application.ts"
import * as SimClock from "../engine/SimClock.ts"
import { NO_NODE } from "../engine/Timeline.ts"
import type { World } from "../engine/World.ts"
import type { Operation } from "../faults/Scenario.ts"
import type { Call } from "../oracles/History.ts"
import type { Known } from "../oracles/ReadOracle.ts"
import { ReadOracle } from "../oracles/ReadOracle.ts"
import * as AnswerTime from "./AnswerTime.ts"
import * as ClientPipeline from "./ClientPipeline.ts"
import type { Ending, Host } from "./Host.ts"

/** How long a client waits before it asks another node. */
const BACKOFF_MICROS = 50_000

/** Number of times that a client sends one request before it accepts the refusal. */
const ATTEMPTS_LIMIT = 20

interface ClientCall extends Call {
  readonly operation: Operation
  /** The true time of the call. */
  readonly calledAtMicros: number
  /** The node that the request was last sent to. */
  node: number
  attempts: number
  /** Set for a request that was sent without waiting for earlier answers. */
  pipeline?: ClientPipeline.ClientPipeline
  /** Called when this request has an outcome, so that the client sends its next one. */
  readonly next: () => void
}

export class Clients {
  readonly #world: World
  readonly #application: Application
  readonly #hosts: ReadonlyArray<Host>
  #nodes: ReadonlyArray<number>
  readonly #calls: Array<ClientCall> = []
  readonly #reads: ReadOracle
  /** By node: the requests that the node has not answered. */
  readonly #waiting = new Map<number, Set<ClientCall>>()
  /** Number of operations that the clients have not sent yet. */
  #unsent = 0
  /** Increases when the scheduled operations of all clients are cancelled. */
  #generation = 0
  ackedWrites = 0
  ackedReads = 0

  constructor(world: World, application: Application, hosts: ReadonlyArray<Host>) {
    this.#world = world
    this.#reads = new ReadOracle(world)
    this.#application = application
    this.#hosts = hosts
    this.#nodes = hosts.map(({ number }) => number)
    for (const { number } of hosts) this.#waiting.set(number, new Set())
  }

  get calls(): ReadonlyArray<Call> {
    return this.#calls
  }

  /**
   * Describes a request that has not been answered: one that clients have not sent yet, or one that
   * is pending at one of `nodes`. Returns undefined if there is none.
   */
  unanswered(nodes: ReadonlyArray<number>): string | undefined {
    if (this.#unsent > 0) return `${this.#unsent} requests have not been made`
    const open = this.#calls.find(({ node, outcome }) => outcome === "open" && nodes.includes(node))
    if (open === undefined) return undefined
    return `${this.#describe(open)} was never answered`
  }

  schedule(operations: ReadonlyArray<Operation>): void {
    const queues = Map.groupBy(operations, ({ client }) => client)
    this.#unsent += operations.length
    for (const queue of queues.values()) this.#scheduleNext(queue, 0, this.#generation)
  }

  /** Breaks the client connections to `node`, because its process has ended. */
  processEnded(node: number, how: Ending): void {
    const waiting = this.#waiting.get(node)!
    const broken = [...waiting]
    waiting.clear()
    const [unanswered] = broken
    if (how === "stopped" && unanswered !== undefined) {
      this.#world.violate(
        "answered-once",
        `${this.#describe(unanswered)} was not answered, ` +
          "although its node stopped gracefully"
      )
    }
    for (const call of this.#calls) {
      if (call.outcome === "open" && call.node === node) call.pipeline?.disconnect()
    }
    for (const call of broken) {
      if (call.outcome !== "open") continue
      if (call.request.kind === "read") this.#tryNext(call)
      else this.#settle(call, "unknown", "lost", () => "the connection broke")
    }
  }

  /**
   * Makes clients send requests only to these nodes from now on. Their connections to all others
   * break, and operations that were not sent yet are cancelled.
   */
  restrictTo(nodes: ReadonlyArray<number>): void {
    this.#generation += 1
    this.#unsent = 0
    this.#nodes = nodes
    for (const { number } of this.#hosts) {
      if (!nodes.includes(number)) this.processEnded(number, "died")
    }
  }

  #scheduleNext(queue: ReadonlyArray<Operation>, at: number, generation: number): void {
    const operation = queue[at]
    if (operation === undefined || generation !== this.#generation) return
    let end = at + 1
    while (queue[end]?.isBehind === true) end++
    this.#world.timeline.at(operation.atMicros, NO_NODE, "client", () => {
      if (generation !== this.#generation) return
      this.#unsent -= end - at
      const next = () => this.#scheduleNext(queue, end, generation)
      if (end === at + 1) this.#send(this.#call(operation, next))
      else this.#callAll(queue.slice(at, end), next)
    })
  }

  /** Sends all operations at once on one connection, or separately if the node is not running. */
  #callAll(operations: ReadonlyArray<Operation>, next: () => void): void {
    let left = operations.length
    const calls = operations.map((operation) =>
      this.#call(operation, () => {
        if (--left === 0) next()
      })
    )
    const number = calls[0]!.node
    const host = this.#hosts[number]!
    const pipeline = ClientPipeline.connect(this.#world, host)
    for (const call of calls) {
      if (pipeline === undefined) {
        this.#send(call)
        continue
      }
      call.pipeline = pipeline
      call.node = number
      call.attempts = 1
      this.#waiting.get(number)!.add(call)
      this.#expectAnswer(call, host)
      const onAnswer = this.#answerOnce(call)
      const known = this.#reads.invoked()
      pipeline.send(
        call.request,
        call.operation.reads,
        onAnswer,
        (outcome) =>
          "_tag" in outcome
            ? this.#writeDone(call, outcome)
            : this.#readDone(call, host, known, outcome)
      )
      onAnswer(undefined)
    }
  }

  #call(operation: Operation, next: () => void): ClientCall {
    const { client, id, node, patienceMicros, request } = operation
    const call: ClientCall = {
      id,
      isStale: operation.reads === "stale",
      client,
      request,
      calledAt: this.#world.recorder.events,
      calledAtMicros: this.#world.nowMicros,
      outcome: "open",
      returnedAt: undefined,
      answer: undefined,
      index: undefined,
      operation,
      node: this.#firstNode(node, id) % this.#hosts.length,
      attempts: 0,
      next
    }
    this.#calls.push(call)
    this.#world.progressed()
    this.#recordInvoked(call)
    if (patienceMicros !== undefined) {
      this.#world.timeline.after(patienceMicros, NO_NODE, "client's patience", () => {
        if (call.outcome !== "open") return
        this.#world.marks.hit("client abandoned a request")
        this.#settle(call, "unknown", "abandoned", () => "the client gave up")
      })
    }
    return call
  }

  /**
   * The number of the node that an operation is sent to first. For "leader", picks the leader with
   * the lowest term, so that clients sometimes ask an outdated leader. Without a leader, the `id`
   * of the operation picks the node.
   */
  #firstNode(node: Operation["node"], id: number): number {
    if (node !== "leader") return node
    let found: number | undefined
    let term = Infinity
    for (const { node: service, number, status } of this.#hosts) {
      const state = status === "Running" ? service?.state() : undefined
      if (state?.role !== "Leader" || state.term >= term) continue
      found = number
      term = state.term
    }
    return found ?? id
  }

  #send(call: ClientCall): void {
    const host = this.#hosts[call.node]!
    const node = host.status === "Running" ? host.node : undefined
    if (node === undefined) return this.#tryNext(call)
    call.attempts += 1
    if (call.operation.isDirect === true && this.#readDirectly(call, host)) return
    this.#waiting.get(call.node)!.add(call)
    this.#expectAnswer(call, host)
    const onAnswer = this.#answerOnce(call)
    const known = this.#reads.invoked()
    if (call.request.kind === "write") {
      node.write(call.request.bytes, (outcome) => onAnswer(() => this.#writeDone(call, outcome)))
    } else {
      const granted = (outcome: ReadOutcome): void => {
        if (!this.#needsTime(call, host, outcome)) {
          return onAnswer(() => this.#read(call, host, known, outcome))
        }
        this.#world.marks.hit("read waited for the leader's time")
        node.read(granted, "timed")
      }
      node.read(granted, call.operation.reads)
    }
    onAnswer(undefined)
  }

  /** Reads in the client's own turn, if the node allows it. Returns whether it has. */
  #readDirectly(call: ClientCall, host: Host): boolean {
    const { operation: { reads }, request: { bytes, kind } } = call
    const { isAwake, node, replica } = host
    if (!isAwake || kind !== "read" || reads === undefined || replica === undefined) return false
    const nowMillis = node?.readNow(reads, replica.machine.keysRead?.(bytes))
    if (nowMillis === undefined) return false
    const outcome = { _tag: "Readable", nowMillis } as const
    if (this.#needsTime(call, host, outcome)) return false
    const known = this.#reads.invoked()
    // The node may not have applied commands on other keys. The answer must be right after them.
    const index = reads === "stale" ? replica.appliedIndex : known.index
    this.#world.marks.hit("direct read served")
    if (reads !== "stale") host.leaseUsed()
    if (index > replica.appliedIndex) this.#world.marks.hit("direct read passed unapplied writes")
    this.#read(call, host, known, outcome, index)
    return true
  }

  /**
   * Reports a violation if the node does not answer in time. A running node must always answer, if
   * only to say that the outcome is unknown. But the time begins anew after the entry of a long
   * script.
   */
  #expectAnswer(call: ClientCall, host: Host): void {
    const { attempts, node } = call
    const { isAwake, isPaused, pauses } = host
    const trialsSeen = host.replica?.trialsSeen
    // A read may have to ask again, for the leader's time, and a pipeline waits for it. A node that
    // lacks a verdict stops its deadlines for one more timeout (node/requests/Deadlines.ts).
    const isPlain = call.request.kind === "write" && call.pipeline === undefined &&
      host.replica?.machine.trials?.current() === undefined
    const millis = (isPlain ? 1 : 2) * AnswerTime.limitMillis(this.#world.scenario, host)
    this.#world.timeline.after(1_000 * millis, NO_NODE, "deadline", () => {
      const isWaiting = this.#waiting.get(node)!.has(call) && call.attempts === attempts
      if (!isWaiting || isPaused || !isAwake || host.pauses !== pauses) return
      if (host.replica?.trialsSeen !== trialsSeen) return this.#expectAnswer(call, host)
      this.#world.violate("answered-in-time", `${this.#describe(call)} has waited for ${millis} ms`)
    })
  }

  /**
   * Checks that the node answers the request only once, and not before the function that sends the
   * request has returned.
   */
  #answerOnce(call: ClientCall): (answered: (() => void) | undefined) => void {
    const at = call.node
    let hasReturned = false
    let hasAnswered = false
    return (answered) => {
      if (answered === undefined) {
        hasReturned = true
        return
      }
      if (!hasReturned || hasAnswered) {
        const when = hasAnswered ? "twice" : "before `read` or `write` had returned"
        this.#world.violate("answered-once", `${this.#describe(call)} was answered ${when}`)
      }
      hasAnswered = true
      // If the connection has broken, the client has moved on to another node.
      const isConnected = this.#waiting.get(at)!.delete(call)
      if (isConnected && call.outcome === "open") answered()
    }
  }

  #writeDone(call: ClientCall, outcome: WriteOutcome): void {
    switch (outcome._tag) {
      case "Done":
        call.answer = outcome.answer
        call.index = outcome.index
        this.ackedWrites += 1
        return this.#settle(
          call,
          "done",
          "done",
          () => this.#application.describeAnswer(outcome.answer)
        )
      case "Refused":
        return this.#refused(call, outcome.reason)
      case "UnknownOutcome":
        this.#world.marks.hit("write answered unknown")
        return this.#settle(call, "unknown", "unknown", () => "the outcome is not known")
    }
  }

  #needsTime({ isStale, request }: ClientCall, { replica }: Host, outcome: ReadOutcome): boolean {
    return isStale !== true && outcome._tag === "Readable" &&
      replica?.machine.meetsOverdue?.(request.bytes, outcome.nowMillis) === true
  }

  #read(call: ClientCall, host: Host, known: Known, outcome: ReadOutcome, index?: number): void {
    if (outcome._tag === "Refused") return this.#refused(call, outcome.reason)
    const { node, replica } = host
    if (node === undefined || replica === undefined) return
    if (replica.isChanging) {
      this.#world.violate("whole-entries", `${this.#describe(call)} reads a partly applied entry`)
    }
    const { nowMillis } = outcome
    const answer = replica.machine.read(call.request.bytes, nowMillis)
    this.#readDone(call, host, known, { answer, index: index ?? replica.appliedIndex, nowMillis })
  }

  #readDone(
    call: ClientCall,
    { node }: Host,
    known: Known,
    { answer, index, nowMillis }: ClientPipeline.ReadResult
  ): void {
    if (node !== undefined) this.#reads.returned(known, call.operation.reads, node.state(), index)
    call.answer = answer
    call.index = index
    if (call.isStale === true) call.hiddenAtMillis = nowMillis
    this.ackedReads += 1
    this.#settle(call, "done", "done", () => this.#application.describeAnswer(answer))
  }

  #refused(call: ClientCall, reason: string): void {
    this.#world.marks.hit("request refused")
    const mayTryNext = call.pipeline === undefined && call.attempts < ATTEMPTS_LIMIT
    if (mayTryNext) return this.#tryNext(call)
    this.#settle(call, "refused", "refused", () => reason)
  }

  /**
   * Sends the request to the next node. Waits first, so that a client does not spin when no node
   * accepts its request.
   */
  #tryNext(call: ClientCall): void {
    const at = this.#nodes.indexOf(call.node)
    call.node = this.#nodes[(at + 1) % this.#nodes.length]!
    this.#world.timeline.after(BACKOFF_MICROS, NO_NODE, "client retries", () => {
      if (call.outcome !== "open") return
      // Try the next node if `restrictTo` has excluded this one while the client was waiting.
      if (!this.#nodes.includes(call.node)) return this.#tryNext(call)
      this.#send(call)
    })
  }

  #settle(
    call: ClientCall,
    outcome: "done" | "refused" | "unknown",
    traceOutcome: "done" | "refused" | "unknown" | "abandoned" | "lost",
    text: () => string
  ): void {
    this.#world.progressed()
    this.#world.recorder.mixValue([call.id, traceOutcome, call.answer])
    call.outcome = outcome
    if (outcome === "done") {
      const clocks = this.#hosts.map(({ clock }) => clock)
      call.calledAtMillis = SimClock.earliestAt(clocks, call.calledAtMicros)
    }
    if (outcome !== "unknown") call.returnedAt = this.#world.recorder.events
    if (this.#world.recorder.isRecording) {
      const { client, id: operation, node } = call
      this.#world.record({
        _tag: "Answered",
        operation,
        client,
        node: this.#hosts[node]!.id,
        outcome: traceOutcome,
        text: text()
      })
    }
    call.next()
  }

  #describe({ client, id, node, request }: ClientCall): string {
    const what = this.#application.describe(request)
    return `request ${id} of client ${client} to ${this.#hosts[node]!.id} (${what})`
  }

  #recordInvoked({ client, id: operation, node, request }: ClientCall): void {
    if (!this.#world.recorder.isRecording) return
    const text = this.#application.describe(request)
    const { id } = this.#hosts[node]!
    this.#world.record({ _tag: "Invoked", operation, client, node: id, text })
  }
}
