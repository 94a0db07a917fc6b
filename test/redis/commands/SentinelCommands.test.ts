import { describe, expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { createHash } from "node:crypto"
import * as RedisClient from "../../../src/live/RedisClient.ts"
import { FakeNode } from "../FakeNode.ts"
import { HOST, serve } from "../FakeServer.ts"
import { request } from "../RawClient.ts"

const nameOf = (id: string) => createHash("sha1").update(`00000000000000c1/${id}`).digest("hex")

/** The node n1, which knows where its peers serve clients. */
const cluster = Effect.suspend(() => {
  const node = new FakeNode()
  node.served.set("n2", { host: "10.0.0.2", port: 6380 })
  node.served.set("n3", { host: "10.0.0.3", port: 6381 })
  return serve({ groupName: "group" }, node)
})

describe("SENTINEL", () => {
  it.live("GET-MASTER-ADDR-BY-NAME returns the address of the leader for any name", () =>
    Effect.gen(function*() {
      const { ask, node, where: { port } } = yield* cluster
      const address = ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
      expect(yield* address).toEqual([HOST, String(port)])
      node.leader = "n2"
      expect(yield* address).toEqual(["10.0.0.2", "6380"])
      node.disconnected.add("n2")
      expect(yield* address).toBeNull()
      node.leader = undefined
      expect(yield* address).toBeNull()
    }))

  it.live("MASTER and MASTERS describe the leader in the fields of Redis Sentinel", () =>
    Effect.gen(function*() {
      const { ask, node, where: { port } } = yield* cluster
      const fields = RedisClient.fieldsOf(yield* ask("SENTINEL", "MASTER", "mymaster"))
      expect(fields).toEqual({
        name: "mymaster",
        ip: HOST,
        port: String(port),
        runid: nameOf("n1"),
        flags: "master",
        "role-reported": "master",
        "config-epoch": "3",
        "num-slaves": "2",
        "num-other-sentinels": "2",
        quorum: "2"
      })
      const [only] = yield* ask("SENTINEL", "MASTERS") as Effect.Effect<ReadonlyArray<[]>>
      expect(RedisClient.fieldsOf(only!)).toEqual({ ...fields, name: "group" })
      node.leader = undefined
      expect(yield* ask("SENTINEL", "MASTERS")).toEqual([])
      const { message } = yield* Effect.flip(ask("SENTINEL", "MASTER", "mymaster"))
      expect(message).toMatch(/^CLUSTERDOWN /)
    }))

  it.live("MASTERS logs a hint about --sentinel-name, but only once", () => {
    const logged: Array<string> = []
    const logger = Logger.make(({ message }) => void logged.push(String(message)))
    return Effect.gen(function*() {
      const { ask } = yield* cluster
      yield* ask("SENTINEL", "MASTERS")
      yield* ask("SENTINEL", "MASTERS")
      const [only, ...more] = logged.filter((message) => message.includes("--sentinel-name"))
      expect(only).toContain("lists the master only as \"group\"")
      expect(more).toEqual([])
    }).pipe(Effect.provide(Logger.layer([logger])))
  })

  it.live.each(["REPLICAS", "SLAVES"])(
    "%s returns all nodes except the leader",
    (subcommand) =>
      Effect.gen(function*() {
        const { ask, node, where: { port } } = yield* cluster
        node.leader = "n2"
        node.disconnected.add("n3")
        const replicas = yield* ask("SENTINEL", subcommand, "mymaster")
        const told = (replicas as ReadonlyArray<[]>).map(RedisClient.fieldsOf)
        expect(told).toMatchObject([
          {
            name: `${HOST}:${port}`,
            flags: "slave",
            "master-link-status": "ok",
            "master-host": "10.0.0.2",
            "master-port": "6380"
          },
          { name: "10.0.0.3:6381", flags: "slave,s_down", "master-link-status": "err" }
        ])
      })
  )

  it.live("SENTINELS returns the other nodes that serve clients", () =>
    Effect.gen(function*() {
      const { ask, node } = yield* cluster
      node.served.delete("n3")
      const sentinels = yield* ask("SENTINEL", "SENTINELS", "mymaster")
      expect((sentinels as ReadonlyArray<[]>).map(RedisClient.fieldsOf)).toEqual([{
        name: nameOf("n2"),
        ip: "10.0.0.2",
        port: "6380",
        runid: nameOf("n2"),
        flags: "sentinel"
      }])
      expect(yield* ask("SENTINEL", "MYID")).toBe(nameOf("n1"))
    }))

  it.live("CKQUORUM checks whether a majority of the voters is connected", () =>
    Effect.gen(function*() {
      const { ask, node } = yield* cluster
      const check = ask("SENTINEL", "CKQUORUM", "mymaster")
      expect(yield* check).toMatch(/^OK 2 usable Sentinels\./)
      // The third is a learner.
      node.disconnected.add("n2")
      expect((yield* Effect.flip(check)).message).toMatch(/^NOQUORUM 1 usable Sentinels\./)
    }))
})

describe("a change of leader", () => {
  it.live("is published as +switch-master, as Redis Sentinel does", () =>
    Effect.gen(function*() {
      const node = new FakeNode()
      node.served.set("n2", { host: "10.0.0.2", port: 6380 })
      const options = { announce: { host: "10.0.0.1", port: 6379 }, groupName: "group" }
      const { connect } = yield* serve(options, node)
      const client = yield* connect
      client.send(request("HELLO", "3") + request("PSUBSCRIBE", "*switch-master"))
      const greeting = yield* Effect.promise(() =>
        client.until((received) => received.endsWith(":1\r\n"))
      )
      // Go on to the next leader whenever the server has looked at the last one.
      for (const leader of ["n1", undefined, "n1", "n2", "n2"]) {
        yield* Effect.callback<void>((resume) => {
          const get = () => (queueMicrotask(() => resume(Effect.void)), leader)
          Object.defineProperty(node, "leader", { get })
        })
      }
      client.send(request("ECHO", "nothing else"))
      const heard = yield* Effect.promise(() =>
        client.until((received) => received.includes("nothing else"))
      )
      expect(heard.slice(greeting.length)).toBe(
        ">4\r\n$8\r\npmessage\r\n$14\r\n*switch-master\r\n$14\r\n+switch-master\r\n" +
          "$33\r\ngroup 10.0.0.1 6379 10.0.0.2 6380\r\n$12\r\nnothing else\r\n"
      )
    }))
})

describe("INFO replication", () => {
  const replication = (lines: ReadonlyArray<string>) => ["# Replication", ...lines, ""].join("\r\n")

  it.live("lists the connected nodes on the leader", () =>
    Effect.gen(function*() {
      const { ask, node } = yield* cluster
      node.disconnected.add("n3")
      expect(yield* ask("INFO", "replication")).toBe(replication([
        "role:master",
        "connected_slaves:1",
        "slave0:ip=10.0.0.2,port=6380,state=online,offset=-1,lag=0",
        "master_repl_offset:1"
      ]))
    }))

  it.live("contains the address of the leader on any other node", () =>
    Effect.gen(function*() {
      const { ask, node } = yield* cluster
      const told = (host: string, port: number, link: string) =>
        replication([
          "role:slave",
          `master_host:${host}`,
          `master_port:${port}`,
          `master_link_status:${link}`,
          "slave_repl_offset:0",
          "slave_read_only:0",
          "connected_slaves:0",
          "master_repl_offset:1"
        ])
      node.leader = "n3"
      expect(yield* ask("INFO", "replication")).toBe(told("10.0.0.3", 6381, "up"))
      node.leader = undefined
      expect(yield* ask("INFO", "replication")).toBe(told("?", 0, "down"))
    }))
})
