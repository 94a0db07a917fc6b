/** The module of docs/frameworks.md for NestJS, compiled as strict TypeScript. */
import { NestFactory } from "@nestjs/core"
import { spawnSync } from "node:child_process"
import { join } from "node:path"
import { afterAll, beforeAll, beforeEach, expect, it, vi } from "vitest"
import { cleanUp, Cluster } from "../process/Cluster.ts"
import { closing, until } from "./Failover.mjs"
import { applicationOf, filesOf, replaced } from "./Pages.mjs"

const FILES = filesOf("frameworks.md")

const DATABASE = `
  export class Database {
    static prices = new Map<number, number>()

    async findProduct(id: number) {
      return { price: Database.prices.get(id) ?? 5 }
    }

    async setPrice(id: number, price: number) {
      Database.prices.set(id, price)
    }
  }`

/** `Wrapped` is the same service on cache-manager. `Catalog` does not import `CachingModule`. */
const APP = `
  import { Cache, CacheModule } from "@nestjs/cache-manager"
  import { Controller, Injectable, Module, Post } from "@nestjs/common"
  import { Keyv } from "keyv"
  import { KeyvStore } from "raftcache/keyv"
  import { Caching, CachingModule } from "./caching.js"
  import { Database } from "./database.js"
  import { Products } from "./products.js"

  export { Caching, Database, Products }

  @Injectable()
  export class Wrapped {
    constructor(private readonly manager: Cache, private readonly db: Database) {}

    find(id: number) {
      return this.manager.wrap(String(id), () => this.db.findProduct(id), 300_000)
    }

    async setPrice(id: number, price: number) {
      await this.db.setPrice(id, price)
      await this.manager.del(String(id))
    }
  }

  @Controller()
  class Prices {
    constructor(private readonly products: Products) {}

    @Post()
    async raise(): Promise<number> {
      await this.products.setPrice(1, 6)
      return (await this.products.find(1)).price
    }
  }

  const keyv = CacheModule.registerAsync({
    inject: [Caching],
    useFactory: ({ cache }: Caching) => ({ stores: [new Keyv({ store: new KeyvStore(cache) })] })
  })

  @Module({ imports: [keyv], providers: [Database, Products, Wrapped], controllers: [Prices] })
  class Catalog {}

  @Module({ imports: [CachingModule, Catalog] })
  export class App {}`

const COMPILER_OPTIONS = {
  module: "nodenext",
  target: "esnext",
  types: ["node"],
  strict: true,
  skipLibCheck: true,
  isolatedModules: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  outDir: "dist"
}

let cluster, compiled

beforeAll(async () => {
  cluster = await Cluster.start({ size: 1 })
  const at = `127.0.0.1:${cluster.nodes[0].redisPort}`
  const folder = applicationOf({
    "caching.ts": replaced(FILES["caching.ts"], "127.0.0.1:6379,127.0.0.1:6380", at),
    "products.ts": FILES["products.ts"],
    "database.ts": DATABASE,
    "app.ts": APP,
    "package.json": JSON.stringify({ type: "module" }),
    "tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS })
  })
  const tsc = join(import.meta.dirname, "../../node_modules/.bin/tsc")
  const { status, stdout } = spawnSync(tsc, ["-p", folder], { encoding: "utf8" })
  if (status !== 0) throw new Error(`the application does not compile:\n${stdout}`)
  compiled = await import(join(folder, "dist/app.js"))
})

beforeEach(() => cluster.complete())

afterAll(cleanUp)

/** Starts an instance of the application. All instances share the rows of the database. */
const start = async () => {
  const app = await NestFactory.create(compiled.App, { logger: false, abortOnError: false })
  await app.listen(0, "127.0.0.1")
  closing({ close: () => app.close() })
  return { app, cache: app.get(compiled.Caching).cache, db: app.get(compiled.Database) }
}

const startConnected = async () => {
  const instance = await start()
  await instance.cache.ready()
  return instance
}

/** Holds the result of the next call of a method back, until `resume`. */
const delayNext = (db, method) => {
  const [reached, resumed] = [Promise.withResolvers(), Promise.withResolvers()]
  const original = db[method].bind(db)
  vi.spyOn(db, method).mockImplementationOnce(async (...given) => {
    const result = await original(...given)
    reached.resolve()
    await resumed.promise
    return result
  })
  return { reached: reached.promise, resume: resumed.resolve }
}

/** One instance reads the price of 5 slowly. Meanwhile another one sets it to 6. */
const pricesAfterRace = async (Service, id) => {
  const [reader, writer] = [await startConnected(), await startConnected()]
  const read = delayNext(reader.db, "findProduct")
  const slow = reader.app.get(Service).find(id)
  await read.reached
  await writer.app.get(Service).setPrice(id, 6)
  read.resume()
  await slow
  return Promise.all([reader, writer].map(({ app }) => app.get(Service).find(id)))
}

it("serves the new row after a slow reader has raced with an invalidation", async () => {
  expect(await pricesAfterRace(compiled.Products, 2)).toEqual([{ price: 6 }, { price: 6 }])
})

it("control: cache-manager's `wrap` serves the old row after that race", async () => {
  expect(await pricesAfterRace(compiled.Wrapped, 3)).toEqual([{ price: 5 }, { price: 5 }])
})

it("shares a loaded row between instances", async () => {
  const [one, other] = [await startConnected(), await startConnected()]
  await one.app.get(compiled.Products).find(4)
  const findProduct = vi.spyOn(other.db, "findProduct")
  expect(await other.app.get(compiled.Products).find(4)).toEqual({ price: 5 })
  expect(findProduct).not.toHaveBeenCalled()
})

it("closes the cache at shutdown, after a request in flight has used it", async () => {
  const { app, cache, db } = await startConnected()
  const write = delayNext(db, "setPrice")
  const response = fetch(await app.getUrl(), { method: "POST", headers: { connection: "close" } })
  await write.reached
  const closed = app.close()
  await until(() => !app.getHttpServer().listening)
  write.resume()
  expect(await (await response).text()).toBe("6")
  await closed
  await expect(cache.get("key")).rejects.toMatchObject({ code: "Unavailable" })
})

it("starts and reads the database while the cluster is down", async () => {
  await cluster.stop()
  const { app } = await start()
  expect(await app.get(compiled.Products).find(5)).toEqual({ price: 5 })
})
