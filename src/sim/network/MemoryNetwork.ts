/**
 * A network within one process, for tests. A test makes a hub, and the layer of each node connects
 * to it. On demand, the hub does everything that the `Network` service may do (service/Network.ts):
 * it drops, delays, duplicates and reorders payloads, and cuts links in one direction or in both.
 * All random numbers come from one seed, so the same seed and the same calls give the same result.
 *
 * Time is Effect's `Clock`, so under a `TestClock` delayed payloads wait until it is adjusted.
 * Without a delay, two nodes can exchange payloads endlessly before any real timer fires. A test
 * that runs in real time and needs timers should set a delay of at least a millisecond.
 */
import { Effect, Layer, type Scope } from "effect"
import * as Pieces from "../../base/bytes/Pieces.ts"
import type { Receiver } from "../../service/Network.ts"
import { Network } from "../../service/Network.ts"
import * as SeededRandom from "../../service/SeededRandom.ts"
import { FRAME_LIMIT_BYTES } from "../../wire/Frame.ts"
import * as DeliveryQueue from "./DeliveryQueue.ts"
import * as ReachablePeers from "./ReachablePeers.ts"

/**
 * Probabilities are from 0 to 1, and apply to each payload separately. Delays are whole numbers,
 * and their limits are inclusive.
 */
export interface Faults {
  readonly dropProbability: number
  /**
   * Probability that the payload is delivered twice, the second time later by up to
   * `heldBackMaxMillis`.
   */
  readonly duplicateProbability: number
  /**
   * Probability that the payload is delayed by up to `heldBackMaxMillis`, so that later ones
   * overtake it.
   */
  readonly reorderProbability: number
  readonly delayMinMillis: number
  readonly delayMaxMillis: number
  /** Maximum additional delay of a duplicated or reordered payload. At least 1. */
  readonly heldBackMaxMillis: number
}

export const noFaults: Faults = {
  dropProbability: 0,
  duplicateProbability: 0,
  reorderProbability: 0,
  delayMinMillis: 0,
  delayMaxMillis: 0,
  heldBackMaxMillis: 50
}

/**
 * Connects the nodes of a test, and causes faults. A cut link silently drops messages, those in
 * transit included.
 */
export interface Hub {
  /**
   * Changes the faults for payloads that are sent from now on. Settings that are not given stay as
   * they are.
   */
  readonly setFaults: (changes: Partial<Faults>) => void
  /** Cuts the link in one direction only. */
  readonly cut: (from: string, to: string) => void
  /** Cuts the links between each node of `side` and each node of `other`, in both directions. */
  readonly partition: (side: ReadonlyArray<string>, other: ReadonlyArray<string>) => void
  /** Cuts the links between `node` and all other nodes, in both directions. */
  readonly isolate: (node: string) => void
  /** Restores all links. The settings of `setFaults` stay as they are. */
  readonly heal: () => void
  /**
   * Connects a node until the scope closes: `receiver` gets the payloads that are sent to `node`.
   * The node and those already connected receive each other's `Introduction` (service/Network.ts)
   * at once, even if links are cut. Called by `layer`.
   */
  readonly attach: (
    node: string,
    receiver: Receiver,
    self: ReachablePeers.Versioned
  ) => Effect.Effect<void, never, Scope.Scope>
  readonly send: (from: string, to: string, payload: Uint8Array) => void
}

export interface Options {
  /** The seed of all random numbers: a whole number. */
  readonly seed: number
  readonly faults?: Partial<Faults>
}

/** Makes a hub. It uses the `Clock` under which it is made, and the nodes must use the same one. */
export const make = (options: Options): Effect.Effect<Hub, never, Scope.Scope> =>
  Effect.gen(function*() {
    const deliveries = yield* DeliveryQueue.make
    const random = SeededRandom.make(String(options.seed))
    const receivers = new Map<string, Receiver>()
    const { areCompatible, enter } = makeIntroductions(receivers)
    const cuts = new Set<string>()
    const isolated = new Set<string>()
    /** By link: when the last payload arrives. Ignores duplicates and reordered payloads. */
    const lastMillis = new Map<string, number>()
    let faults: Faults = { ...noFaults, ...options.faults }

    const chance = (probability: number): boolean => random.nextDoubleUnsafe() < probability
    const between = (least: number, most: number): number =>
      least + Math.floor(random.nextDoubleUnsafe() * (most - least + 1))

    const cut = (from: string, to: string): void => void cuts.add(link(from, to))
    const isCut = (from: string, to: string): boolean =>
      isolated.has(from) || isolated.has(to) || cuts.has(link(from, to))

    /** Delivers a payload, or the notice that `from` is unreachable, unless a fault prevents it. */
    const post = (from: string, to: string, call: (receiver: Receiver) => void): void => {
      if (isCut(from, to) || !areCompatible(from, to) || chance(faults.dropProbability)) return
      const deliver = (): void => {
        const receiver = receivers.get(to)
        if (receiver !== undefined && !isCut(from, to)) call(receiver)
      }
      const millis = deliveries.nowMillis() + between(faults.delayMinMillis, faults.delayMaxMillis)
      const late = (): number => millis + between(1, faults.heldBackMaxMillis)
      if (chance(faults.duplicateProbability)) deliveries.add(late(), deliver)
      if (chance(faults.reorderProbability)) return deliveries.add(late(), deliver)
      const inOrder = Math.max(millis, lastMillis.get(link(from, to)) ?? millis)
      lastMillis.set(link(from, to), inOrder)
      deliveries.add(inOrder, deliver)
    }

    const detach = (node: string, receiver: Receiver): void => {
      if (receivers.get(node) !== receiver) return
      receivers.delete(node)
      for (const other of receivers.keys()) post(node, other, (it) => it.unreachable(node))
    }

    return {
      setFaults: (changes) => void (faults = { ...faults, ...changes }),
      cut,
      partition: (side, other) => {
        for (const one of side) {
          for (const another of other) {
            cut(one, another)
            cut(another, one)
          }
        }
      },
      isolate: (node) => void isolated.add(node),
      heal: () => {
        cuts.clear()
        isolated.clear()
      },
      attach: (node, receiver, self) =>
        Effect.acquireRelease(
          Effect.sync(() => enter(node, receiver, self)),
          () => Effect.sync(() => detach(node, receiver))
        ),
      send: (from, to, payload) => {
        if (!receivers.has(from) || from === to || payload.length > FRAME_LIMIT_BYTES) return
        // Copy the payload on delivery, not on sending: if a sender changes a payload that it has
        // sent, the receiver gets the changed bytes, and a test fails.
        post(from, to, (it) => it.received(from, payload.slice()))
      }
    }
  })

/**
 * Passes the `Introduction` of each node to the others. Determines which nodes have compatible
 * versions: only these can exchange payloads.
 */
const makeIntroductions = (receivers: Map<string, Receiver>) => {
  const versions = new Map<string, ReachablePeers.Versioned>()
  return {
    /** Adds a node. It and the existing nodes receive each other's `Introduction`. */
    enter: (node: string, receiver: Receiver, self: ReachablePeers.Versioned): void => {
      versions.set(node, self)
      for (const [other, it] of receivers) {
        it.introduced(node, self.introduction)
        receiver.introduced(other, versions.get(other)!.introduction)
      }
      receivers.set(node, receiver)
    },
    areCompatible: (from: string, to: string): boolean => {
      const [one, other] = [versions.get(from), versions.get(to)]
      return one === undefined || other === undefined || ReachablePeers.areCompatible(one, other)
    }
  }
}

const link = (from: string, to: string): string => `${from}\n${to}`

export const layer = (hub: Hub, node: string): Layer.Layer<Network> =>
  Layer.sync(Network, () => {
    const reachable = ReachablePeers.make()
    return {
      run: (receiver, introduction) =>
        hub.attach(node, reachable.tracking(receiver), {
          introduction,
          featureLevel: reachable.featureLevel
        }),
      setPeers: reachable.setPeers,
      // This network has no connections, and admits every node.
      disconnect: () => {},
      send: (to, payload) => {
        if (reachable.isKnown(to)) hub.send(node, to, Pieces.join(payload))
      }
    }
  })
