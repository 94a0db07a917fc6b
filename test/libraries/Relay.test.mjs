/** The program of docs/guides/invalidate-from-the-database.md, on PostgreSQL with two standbys. */
import { join } from "node:path"
import { Client, Pool } from "pg"
import { connect } from "raftcache/promise"
import {
  afterAll,
  assert,
  beforeAll,
  beforeEach,
  describe,
  expect,
  it,
  onTestFinished,
  vi
} from "vitest"
import { cleanUp, Cluster } from "../process/Cluster.ts"
import { Program } from "../process/Program.ts"
import { closing, until } from "./Failover.mjs"
import { applicationOf, filesOf, replaced } from "./Pages.mjs"
import { canRun, Postgres } from "./Postgres.mjs"

const FILES = filesOf("guides/invalidate-from-the-database.md")

/** The loader reads `standby`. `second` never lags. */
let cluster, primary, standby, second

/** Spies on `console.error`, and on the queries of all pools. */
let logged, queried

const address = () => `127.0.0.1:${cluster.nodes[0].redisPort}`

/** Writes the program with these replacements in shop.mjs, and returns the path of `main`. */
const write = (edits, main) => {
  const shop = Object.entries({
    "127.0.0.1:6379": address(),
    "process.env.PRIMARY_URL": `"${primary.url}"`,
    "process.env.REPLICA_URL": `"${standby.url}"`,
    ...edits
  }).reduce((code, [text, by]) => replaced(code, text, by), FILES["shop.mjs"])
  const folder = applicationOf({ ...FILES, "shop.mjs": shop, "main.mjs": main ?? "" })
  return join(folder, main === undefined ? "shop.mjs" : "main.mjs")
}

/** Runs the program in this process, until its `close` or the end of the test. */
const open = async (edits) => {
  const shop = await import(write(edits))
  let closed
  const close = () => closed ??= shop.close()
  const priceOf = async (id) => (await shop.products.get(id))?.price
  return closing({ ...shop, close, priceOf })
}

/** Runs `main` beside the program, in another process. */
const spawn = (main, edits) =>
  closing(new Program([], { script: write(edits, main) }), (program) => program.signal("SIGKILL"))

const WITHOUT_RELAY = { "relay(cache, { primary, replicas: [replica], targets })": "undefined" }

const setPrice = (id, price) =>
  primary.query("UPDATE products SET price = $2 WHERE id = $1", [id, price])

const waiting = () => primary.query("SELECT target, id FROM invalidations ORDER BY n")

/** Waits until the table has only so many rows. */
const relayed = (left = 0) =>
  until(
    async () => (await primary.query(`SELECT FROM invalidations LIMIT ${left + 1}`)).length <= left,
    () => "the relay has not sent its rows"
  )

/** Waits until the relay has begun and finished another batch. */
const anotherBatch = async () => {
  const batches = () => queried.mock.calls.filter(([text]) => text.includes("skipped_by IS")).length
  const before = batches()
  await until(() => batches() >= before + 2, () => "the relay does not read the table")
}

const hasLogged = (pattern) =>
  until(() => logged.mock.calls.some(([text]) => pattern.test(text)), () => `no ${pattern}`)

describe.runIf(canRun)("the relay", () => {
  beforeAll(async () => {
    cluster = await Cluster.start({ size: 1 })
    primary = await Postgres.primary()
    standby = await primary.standby()
    second = await primary.standby()
  })

  afterAll(async () => {
    for (const server of [second, standby, primary]) await server?.stop()
    await cleanUp()
  })

  beforeEach(async () => {
    await Promise.all([cluster.complete(), primary.start(), standby.start()])
    await standby.resume()
    await primary.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public; ${FILES["schema.sql"]}
      INSERT INTO shops VALUES (3, 'Ann');
      INSERT INTO products VALUES (1, 3, 5), (2, 3, 5);
      DELETE FROM invalidations`)
    await Promise.all([standby.catchUp(primary), second.catchUp(primary)])
    await cluster.nodes[0].connect().then(async (client) => {
      await client.send("FLUSHALL")
      client.close()
    })
    logged = vi.spyOn(console, "error").mockImplementation(() => {})
    queried = vi.spyOn(Pool.prototype, "query")
    onTestFinished(() => void vi.restoreAllMocks())
  })

  describe("follows another program", () => {
    it.for([
      ["UPDATE products SET price = 6 WHERE id = 1", [6, 5, undefined]],
      ["UPDATE products SET id = 7 WHERE id = 1", [undefined, 5, 5]],
      ["INSERT INTO products VALUES (7, 3, 6)", [5, 5, 6]],
      ["DELETE FROM products WHERE id = 1", [undefined, 5, undefined]],
      ["TRUNCATE products", [undefined, undefined, undefined]]
    ])("that runs %s", async ([statement, expected]) => {
      const { priceOf } = await open()
      const prices = () => Promise.all([1, 2, 7].map(priceOf))
      expect(await prices()).toEqual([5, 5, undefined])
      await primary.query(statement)
      await relayed()
      expect(await prices()).toEqual(expected)
      expect(logged).not.toHaveBeenCalled()
    })

    it("and leaves the values of other rows in the cache", async () => {
      const { priceOf } = await open()
      await priceOf(2)
      await setPrice(1, 6)
      await relayed()
      await priceOf(2)
      expect(queried.mock.calls.filter(([text]) => text.includes("AS seller"))).toHaveLength(1)
    })

    it("whose transaction commits after one with a higher number", async () => {
      const { priceOf } = await open()
      await priceOf(1)
      const slow = closing(new Client(primary.url), (client) => client.end())
      await slow.connect()
      await slow.query("BEGIN; UPDATE products SET price = 6 WHERE id = 1")
      await setPrice(2, 7)
      await relayed()
      await slow.query("COMMIT")
      await relayed()
      expect(await priceOf(1)).toBe(6)
    })
  })

  describe("follows the application's own transaction", () => {
    it("if its process exits right after the commit", async () => {
      const { products } = await open()
      expect((await products.get(1)).seller).toBe("Ann")
      const writer = spawn(
        `
        import { renameShop } from "./shop.mjs"
        await renameShop(3, "Bob")
        process.kill(process.pid, "SIGKILL")`,
        WITHOUT_RELAY
      )
      assert.strictEqual((await writer.ended).signal, "SIGKILL", writer.output)
      await relayed()
      expect((await products.get(1)).seller).toBe("Bob")
    })

    it("which changes nothing if it cannot record its invalidation", async () => {
      const { renameShop } = await open(WITHOUT_RELAY)
      await primary.query("ALTER TABLE invalidations ADD CONSTRAINT refused CHECK (false)")
      await expect(renameShop(3, "Bob")).rejects.toThrow("refused")
      expect(await primary.query("SELECT name FROM shops")).toEqual([{ name: "Ann" }])
      await primary.query("ALTER TABLE invalidations DROP CONSTRAINT refused")
      await renameShop(3, "Bob")
      expect(await waiting()).toEqual([{ target: "tags", id: "shop:3" }])
    })
  })

  describe("with a standby that lags", () => {
    /** The price after a reader has asked during the lag, and the standby has caught up. */
    const priceAfterLag = async (edits) => {
      const { priceOf } = await open(edits)
      await standby.pause()
      await setPrice(1, 6)
      await second.catchUp(primary)
      await anotherBatch()
      expect(await priceOf(1)).toBe(5)
      await standby.resume()
      await standby.catchUp(primary)
      await relayed()
      return priceOf(1)
    }

    it("lets no old row stay in the cache", async () => {
      expect(await priceAfterLag()).toBe(6)
    })

    it("control: the old row stays if the relay ignores the standby", async () => {
      expect(await priceAfterLag({ "replicas: [replica]": "replicas: []" })).toBe(5)
    })

    it.for(["[replica, other]", "[other, replica]"])("waits for each of %s", async (replicas) => {
      const edits = {
        "const cache =": `const other = poolOf("${second.url}")\nconst cache =`,
        "replicas: [replica]": `replicas: ${replicas}`,
        "primary.end(),": "primary.end(), other.end(),"
      }
      expect(await priceAfterLag(edits)).toBe(6)
    })

    it("sends the rows that the standby has, and 50,000 others when it has them", async () => {
      await primary.query(`INSERT INTO products SELECT id, 3, 5 FROM generate_series(3, 50000) id;
        DELETE FROM invalidations WHERE id::int > 1500`)
      await standby.catchUp(primary)
      await standby.pause()
      await primary.query("UPDATE products SET price = 6")
      const { priceOf } = await open()
      await relayed(50_000)
      await anotherBatch()
      expect(await waiting()).toHaveLength(50_000)

      const prices = () => Promise.all([1, 1_000, 1_001, 25_000, 50_000].map(priceOf))
      expect(await prices()).toEqual([5, 5, 5, 5, 5])
      await standby.resume()
      await relayed()
      expect(await prices()).toEqual([6, 6, 6, 6, 6])
    })
  })

  describe("skips and reports", () => {
    it.for([
      ["an id that is too long for a key", "products", "7".repeat(100_000)],
      ["a tag without a name", "tags", null]
    ])("%s, and sends the rest of its batch", async ([, target, id]) => {
      const { priceOf, products } = await open()
      await products.getMany([1, 2])
      await primary.query(`
        INSERT INTO invalidations (target, id) VALUES ('${target}', ${id && `'${id}'`});
        UPDATE products SET price = 6 WHERE id = 1;
        INSERT INTO invalidations (target, id) VALUES ('tags', 'shop:4')`)
      await relayed(1)
      await anotherBatch()
      expect([await priceOf(1), await waiting()]).toEqual([6, [{ target, id }]])
      expect(logged.mock.calls).toMatchObject([
        ["skipped 1 invalidations, such as", { target, id, error: expect.any(Error) }]
      ])
    })

    it("more than a batch for an unknown target, which the next release sends", async () => {
      const old = await open()
      await old.products.getMany([1, 2])
      await primary.query(`
        INSERT INTO invalidations (target, id) SELECT 'offers', generate_series(1, 1500);
        UPDATE products SET price = 6 WHERE id = 1`)
      await relayed(1_500)
      expect(await old.priceOf(1)).toBe(6)
      expect(logged.mock.calls[0][1].error.message).toBe("the target is unknown")

      await open({ "{ products,": "{ products, offers: products," })
      await old.close()
      await relayed()
    })
  })

  describe("loses no row", () => {
    it("if its process is killed between reading and sending", async () => {
      const dies = "{ invalidateMany: () => process.kill(process.pid, 'SIGKILL') }"
      const first = spawn(`import "./shop.mjs"`, { "{ products,": `{ products: ${dies},` })
      const cache = closing(await connect(address()))
      await until(async () => (await cache.lease.holders("invalidations")).length > 0)
      const { priceOf } = await open()
      await priceOf(1)
      await setPrice(1, 6)
      assert.strictEqual((await first.ended).signal, "SIGKILL", first.output)
      await relayed()
      expect(await priceOf(1)).toBe(6)
    })

    it("while the cache is down", async () => {
      // The lease outlasts the outage, so the same relay has to try the row again.
      const { priceOf } = await open({
        "relay(cache,": `relay({ lease: { singleton: (name, job) =>
          cache.lease.singleton(name, job, { ttl: "5m" }) } },`
      })
      await priceOf(1)
      await anotherBatch()
      await cluster.stop("SIGKILL")
      await setPrice(1, 6)
      await hasLogged(/tries again/)
      expect(await waiting()).toEqual([{ target: "products", id: "1" }])
      await cluster.complete()
      await relayed()
      expect(await priceOf(1)).toBe(6)
    })

    it("while the standby is down", async () => {
      const { priceOf } = await open()
      await priceOf(1)
      await standby.stop()
      await setPrice(1, 6)
      await hasLogged(/tries again/)
      expect(await waiting()).toEqual([{ target: "products", id: "1" }])
      await standby.start()
      await relayed()
      expect(await priceOf(1)).toBe(6)
    })

    it("when the primary restarts", async () => {
      const { priceOf } = await open()
      await priceOf(1)
      await primary.stop()
      await hasLogged(/tries again/)
      await primary.start()
      await setPrice(1, 6)
      await relayed()
      expect(await priceOf(1)).toBe(6)
    })
  })

  it("ends with `close`, releases its lease, and lets the process exit", async () => {
    const program = spawn(`
      import { close } from "./shop.mjs"
      process.once("SIGTERM", close)
      console.log("started")`)
    await program.said(/started/)
    await setPrice(1, 6)
    await relayed()
    expect([await program.signal("SIGTERM"), program.output])
      .toEqual([{ code: 0, signal: null }, "started\n"])
    const cache = closing(await connect(address()))
    expect(await cache.lease.holders("invalidations")).toEqual([])
  })
})
