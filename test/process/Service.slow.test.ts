/**
 * The shop of docs/examples/service in three real processes, whose leader is killed while customers
 * place orders. Its tests on simulated clusters are in its own folder.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { join } from "node:path"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

const script = join(import.meta.dirname, "../../docs/examples/service/run.mjs")

const IDS = ["n1", "n2", "n3"] as const

type Id = typeof IDS[number]

interface Order {
  readonly number: number
}

const numberOf = ({ number }: Order): number => number

class Shop {
  readonly programs = new Map<string, Program>()
  readonly #ports: ReadonlyArray<number>
  readonly #workingFolder = temporaryFolder()
  #requests = 0

  private constructor(ports: ReadonlyArray<number>) {
    this.#ports = ports
  }

  static async open(): Promise<Shop> {
    const shop = new Shop(await freePorts(2 * IDS.length))
    await Promise.all(IDS.map((id) => shop.start(id)))
    return shop
  }

  /** Resolves when the process accepts requests. */
  async start(id: Id): Promise<void> {
    const peers = IDS.map((id, at) => `${id}=127.0.0.1:${this.#ports[IDS.length + at]}`).join(",")
    const words = [id, String(this.#ports[IDS.indexOf(id)]), peers]
    const program = new Program(words, { script, workingFolder: this.#workingFolder })
    this.programs.set(id, program)
    await program.said(/accepts requests/)
  }

  /** Sends a request to one process. */
  send(id: Id, method: string, path: string, session = ""): Promise<Response> {
    const url = `http://127.0.0.1:${this.#ports[IDS.indexOf(id)]}${path}`
    return fetch(url, { method, headers: { authorization: session } })
  }

  /** Sends a request to one process after another until it succeeds, and returns the result. */
  async ask<A>(method: string, path: string, session?: string): Promise<A> {
    while (true) {
      const id = IDS[this.#requests++ % IDS.length]!
      try {
        const response = await this.send(id, method, path, session)
        const result = await response.json() as A
        if (response.ok) return result
        assert.strictEqual(response.status, 503, `${method} ${path}: ${result}`)
      } catch (error) {
        // No process listens, or it was killed before it had answered.
        if (!(error instanceof TypeError)) throw error
      }
    }
  }

  async leader(): Promise<Id> {
    while (true) {
      const { leader } = await this.ask<{ readonly leader?: Id }>("GET", "/health")
      // Undefined during an election.
      if (leader !== undefined) return leader
    }
  }
}

/** Signs in, and places orders one after the other. Returns them as they were acknowledged. */
const visit = async (shop: Shop, account: string, count: number) => {
  const session = await shop.ask<string>("POST", `/sessions/${account}`)
  const orders: Array<Order> = []
  while (orders.length < count) {
    orders.push(await shop.ask("PUT", `/orders/${orders.length}?item=tea`, session))
  }
  return { orders, session }
}

describe("the shop", () => {
  afterEach(cleanUp)

  it("loses no acknowledged order when the process of the leader is killed", async () => {
    const shop = await Shop.open()
    const visits = []
    for (let round = 1; round <= 3; round++) {
      const leader = await shop.leader()
      const crowd = ["ann", "bob", "cid"].map((name) => visit(shop, `${name}-${round}`, 20))
      // When this customer has finished, the others are in the middle of their orders.
      visits.push(await visit(shop, `dan-${round}`, 5))
      await shop.programs.get(leader)!.signal("SIGKILL")
      visits.push(...await Promise.all(crowd))
      await shop.start(leader)
    }
    for (const { orders, session } of visits) {
      const found = orders.map((_, id) => shop.ask<Order>("GET", `/orders/${id}`, session))
      assert.deepStrictEqual((await Promise.all(found)).map(numberOf), orders.map(numberOf))
    }
    const numbers = visits.flatMap(({ orders }) => orders.map(numberOf))
    assert.sameMembers(numbers, Array.from(numbers, (_, at) => at + 1))
  })

  it("serves customers in all processes, and stops while they are connected", async () => {
    const shop = await Shop.open()
    const streams = await Promise.all(IDS.map((id) => shop.send(id, "GET", "/notices")))
    await shop.ask("POST", "/notices?text=We%20close%20at%206")
    for (const { body } of streams) {
      const { value } = await body!.getReader().read()
      assert.strictEqual(new TextDecoder().decode(value), `data: {"text":"We close at 6"}\n\n`)
    }
    const codes = []
    for (let at = 0; at < 12; at++) {
      codes.push((await shop.send(IDS[at % 3]!, "POST", "/sessions/ann")).status)
    }
    assert.deepStrictEqual(codes, [...Array(10).fill(200), 429, 429])
    assert.strictEqual((await shop.send("n1", "GET", "/orders/1")).status, 401)
    assert.strictEqual((await shop.send("n1", "GET", "/prices/gold")).status, 404)
    const leader = shop.programs.get(await shop.leader())!
    // `runMain` of Effect exits with 130 after an interruption.
    for (const program of new Set([leader, ...shop.programs.values()])) {
      assert.deepStrictEqual(await program.signal("SIGTERM"), { code: 130, signal: null })
    }
    assert.match(leader.output, /transferring leadership to n\d/)
  })
})
