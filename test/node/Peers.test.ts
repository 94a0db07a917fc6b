import { assert, describe, it } from "@effect/vitest"
import { Peers } from "../../src/node/Peers.ts"
import type { Configuration } from "../../src/raft/Configuration.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import type { State } from "../../src/raft/State.ts"
import * as States from "../../src/raft/State.ts"
import type { Addresses } from "../../src/service/Network.ts"

const bootstrap = Configurations.bootstrap(["n1", "n2"], { n1: "a:1", n2: "a:2" })

const booted = States.boot(
  {
    id: "n1",
    bootstrap,
    electionTimeoutTicks: 30,
    heartbeatTicks: 5,
    seed: 1,
    limits: States.defaultLimits
  },
  States.nothing
)

const replaced: Configuration = {
  ...Configurations.bootstrap(["n1", "n3"], { n1: "a:1", n3: "a:3" }),
  index: 7
}

/** What the network and the data folder are told in a sequence of states. */
const told = (...states: ReadonlyArray<State>) => {
  const peers: Array<Addresses> = []
  const settled: Array<readonly [number, ReadonlyArray<string>]> = []
  const self = new Peers(
    { disconnect: () => {}, setPeers: (addresses) => void peers.push(addresses) },
    (index, members) => void settled.push([index, members])
  )
  for (const state of states) self.turn(state)
  return { peers, settled }
}

describe("the list of peers", () => {
  it("is reported once at the start", () => {
    const { peers, settled } = told(booted, { ...booted, now: 1 })
    assert.deepStrictEqual(peers, [{ n1: "a:1", n2: "a:2" }])
    assert.deepStrictEqual(settled, [[0, ["n1", "n2"]]])
  })

  it("follows the latest configuration in the log, even if that is truncated again", () => {
    const changed: State = {
      ...booted,
      configuration: replaced,
      earlierConfigurations: [bootstrap]
    }
    const { peers, settled } = told(booted, changed, booted)
    assert.deepStrictEqual(peers[1], { n1: "a:1", n3: "a:3" })
    assert.deepStrictEqual(peers[2], peers[0])
    assert.deepStrictEqual(settled, [[0, ["n1", "n2"]]])
  })

  it("includes a removed node at its last address until that node knows of its removal", () => {
    const changed: State = {
      ...booted,
      configuration: replaced,
      earlierConfigurations: [bootstrap],
      commit: 7,
      stable: 7,
      parting: { n2: { index: 7, until: 100 } }
    }
    const { peers, settled } = told(changed, { ...changed, parting: {} })
    assert.deepStrictEqual(peers, [
      { n1: "a:1", n3: "a:3", n2: "a:2" },
      { n1: "a:1", n3: "a:3" }
    ])
    assert.deepStrictEqual(settled, [[7, ["n1", "n3"]]])
  })

  it("reaches the data folder only after the log, and then with each committed step", () => {
    const removed: State = { ...booted, configuration: replaced, commit: 7 }
    const added: State = { ...booted, configuration: { ...bootstrap, index: 9 }, commit: 9 }
    assert.deepStrictEqual(told(removed, added).settled, [])
    const { settled } = told(removed, added, { ...added, stable: 9 })
    assert.deepStrictEqual(settled, [[7, ["n1", "n3"]], [9, ["n1", "n2"]]])
  })
})
