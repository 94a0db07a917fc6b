import { describe, expect, it } from "@effect/vitest"
import { SendQueue } from "../../../src/live/tcp/SendQueue.ts"
import { UNCONNECTED_LIMIT_BYTES } from "../../../src/live/tcp/TcpLink.ts"
import { application } from "../../../src/sim/cache/CacheApplication.ts"
import * as Swarm from "../../../src/sim/faults/Swarm.ts"
import { range } from "../../../src/sim/faults/SwarmFamily.ts"
import { Wire } from "../../../src/sim/network/Wire.ts"
import { HEADER_BYTES } from "../../../src/wire/Frame.ts"
import * as Scenarios from "../Scenarios.ts"

const make = (bytesPerSecond?: number) => {
  const [world, peer] = [Scenarios.world(), { isUp: true }]
  const events: Array<string> = []
  const note = (what: string) => () => events.push(`${what} ${Math.round(world.nowMicros / 1_000)}`)
  const wire = new Wire(world, {
    bytesPerSecond: () => bytesPerSecond,
    isConnected: () => peer.isUp,
    pass: note("whole"),
    passPart: note("part"),
    lose: note("lost")
  })
  const send = (frameBytes: number) =>
    wire.send({ from: 0, payload: new Uint8Array(frameBytes - HEADER_BYTES) } as never)
  const finish = () => {
    for (let timer = world.timeline.next(); timer; timer = world.timeline.next()) timer.run()
    return events
  }
  return { events, finish, peer, send, wire }
}

describe("a simulated link", () => {
  it("passes a message at once if it has no rate", () => {
    const { events, send } = make()
    send(1_000_000)
    expect(events).toEqual(["whole 0"])
  })

  it("carries one message after the other, and shows a part twice in a heartbeat interval", () => {
    const { finish, send } = make(1_000)
    for (const bytes of [60, 20]) send(bytes)
    expect(finish()).toEqual(["part 25", "part 50", "whole 60", "part 75", "whole 80"])
  })

  it("adopts a new rate in the middle of a message", () => {
    const { finish, send, wire } = make(1_000)
    send(125)
    wire.throttles = [{ bytesPerSecond: 10_000 }]
    expect(finish()).toEqual(["part 25", "whole 35"])
  })

  it("loses its queue with the connection", () => {
    const { finish, send, wire } = make(1_000)
    for (const bytes of [60, 20]) send(bytes)
    wire.clear()
    expect(finish()).toEqual(["lost 0", "lost 0"])
  })

  it("keeps as many messages for a dead peer as a real link does", () => {
    const [{ finish, peer, send, wire }, real] = [make(1_000_000), new SendQueue()]
    peer.isUp = false
    for (const _ of range(1_000)) {
      send(HEADER_BYTES + 25)
      real.offer(new Uint8Array(25), UNCONNECTED_LIMIT_BYTES)
    }
    peer.isUp = true
    wire.flush()
    const kept = range(1_000).filter(() => real.take() !== undefined)
    expect(finish().filter((event) => event.startsWith("whole"))).toHaveLength(kept.length)
  })

  it("gets a rate from the swarm, but not with the application of a user", () => {
    const hasRates = (overrides: Swarm.Overrides) =>
      range(40).some((seed) => "bytesPerSecond" in Swarm.draw(seed, overrides).network)
    expect([hasRates({}), hasRates({ application: { ...application } })]).toEqual([true, false])
  })
})
