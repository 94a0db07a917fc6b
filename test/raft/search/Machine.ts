/**
 * A node with its disk, as an immutable value. Equal machines are one object, and each remembers
 * where its inputs lead. So the core runs once for each state and event, however many schedules
 * pass through them. Entries are applied at once; a write is durable when `Persisted` arrives.
 */
import { hash } from "node:crypto"
import type { Persist } from "../../../src/raft/Action.ts"
import type { Event, NodeId } from "../../../src/raft/Event.ts"
import * as Raft from "../../../src/raft/Raft.ts"
import type { Config, Recovered, State } from "../../../src/raft/State.ts"
import * as Invariants from "../Invariants.ts"
import { written } from "../Shell.ts"

/** An event on its way to a node. Equal inputs are one object. */
export interface Input {
  readonly number: number
  readonly to: NodeId
  readonly event: Event
}

export interface Machine {
  readonly number: number
  readonly state: State
  readonly disk: Recovered
  /** Requested writes that are not durable yet. */
  readonly writes: ReadonlyArray<Persist>
  readonly transitions: Map<Input, Transition>
  /** Whether it would vote for a rival of its leader; undefined until Safety.ts has asked. */
  wouldVote?: boolean
}

export interface Transition {
  readonly machine: Machine
  /** The messages that the machine has sent, and the ends of the writes that it has begun. */
  readonly caused: ReadonlyArray<Input>
  /** The reads that it has answered, and at which index. */
  readonly served: ReadonlyArray<readonly [ref: number, index: number]>
}

/** All machines and inputs of one search. */
export class Machines {
  readonly #machines = new Map<string, Machine>()
  readonly #inputs = new Map<string, Input>()

  input(to: NodeId, event: Event): Input {
    const key = to + JSON.stringify(event)
    return this.#inputs.getOrInsert(key, { number: this.#inputs.size, to, event })
  }

  /** Starts a process that knows the election timeouts of its `peers`. */
  boot(config: Config, disk: Recovered, peers: ReadonlyArray<NodeId>): Machine {
    const { electionTimeoutTicks } = config
    const state = peers.reduce(
      (state, peer) => Raft.step(state, { _tag: "PeerIntroduced", peer, electionTimeoutTicks })[0],
      Raft.boot(config, disk)
    )
    return this.#machine(state, disk, [])
  }

  step(machine: Machine, input: Input): Transition {
    return machine.transitions.getOrInsertComputed(input, () => this.#run(machine, input))
  }

  #run({ disk, state, writes }: Machine, { event: first, to: id }: Input): Transition {
    if (first._tag === "Persisted") {
      disk = writes.filter(({ seq }) => seq <= first.seq).reduce(written, disk)
      writes = writes.filter(({ seq }) => seq > first.seq)
    }
    const caused: Array<Input> = []
    const served: Array<readonly [number, number]> = []
    const events = [first]
    for (const event of events) {
      const [next, actions] = Raft.step(state, event)
      Invariants.check(state, next, actions)
      state = next
      for (const action of actions) {
        if (action._tag === "Send") {
          caused.push(this.input(action.to, { _tag: "Receive", from: id, message: action.message }))
        } else if (action._tag === "Persist") {
          writes = [...writes, action]
          caused.push(this.input(id, { _tag: "Persisted", seq: action.seq }))
        } else if (action._tag === "Apply") {
          events.push({ _tag: "Applied", index: state.applying })
        } else if (action._tag === "Reply" && action.outcome._tag === "Readable") {
          served.push([action.ref, action.outcome.index])
        }
      }
    }
    return { machine: this.#machine(state, disk, writes), caused, served }
  }

  /** The JSON of a log lacks its entries, but they follow from the disk and the writes. */
  #machine(state: State, disk: Recovered, writes: ReadonlyArray<Persist>): Machine {
    const key = hash("sha1", JSON.stringify([state, disk, writes]), "base64")
    const machine = this.#machines.get(key) ??
      { number: this.#machines.size, state, disk, writes, transitions: new Map() }
    this.#machines.set(key, machine)
    return machine
  }
}
