/**
 * The table `prices` through each database library, as an application uses it. Each function opens
 * its library for one test, and returns these calls:
 *
 * - `transaction(work)` is the library's own. Within another transaction, it makes a savepoint.
 * - `read(id)` and `write(id, euros)` use the caller's transaction, if there is one.
 */
import { PrismaPg } from "@prisma/adapter-pg"
import { defineContract, postgres15 } from "@prisma/orm-postgres/contract-builder"
import postgres from "@prisma/orm-postgres/runtime"
import { eq } from "drizzle-orm"
import { drizzle } from "drizzle-orm/node-postgres"
import { integer, pgTable } from "drizzle-orm/pg-core"
import { AsyncLocalStorage } from "node:async_hooks"
import { execFileSync } from "node:child_process"
import { createRequire } from "node:module"
import { join } from "node:path"
import { DataTypes, Sequelize } from "sequelize"
import { onTestFinished } from "vitest"
import { namespaceOfTest } from "./ClsHooked.mjs"
import { applicationOf } from "./Pages.mjs"

/** For a library that passes its transaction as an argument. `begin` starts one on a handle. */
const ambient = (root, begin) => {
  const current = new AsyncLocalStorage()
  const db = () => current.getStore() ?? root
  return { db, transaction: (work) => begin(db(), (tx) => current.run(tx, work)) }
}

export const openDrizzle = (url) => {
  const root = drizzle(url)
  onTestFinished(() => root.$client.end())
  const prices = pgTable("prices", { id: integer().primaryKey(), euros: integer() })
  const { db, transaction } = ambient(root, (handle, work) => handle.transaction(work))
  return {
    transaction,
    read: async (id) => (await db().select().from(prices).where(eq(prices.id, id)))[0].euros,
    write: (id, euros) => db().update(prices).set({ euros }).where(eq(prices.id, id))
  }
}

const PRISMA_SCHEMA = `
  generator client {
    provider = "prisma-client-js"
    output   = "client"
  }

  datasource db {
    provider = "postgresql"
  }

  model prices {
    id    Int @id
    euros Int
  }`

const generatePrisma = () => {
  const folder = applicationOf({ "schema.prisma": PRISMA_SCHEMA })
  execFileSync(join(folder, "node_modules/.bin/prisma"), ["generate", "--no-hints"], {
    cwd: folder,
    stdio: "pipe",
    // Otherwise Prisma looks for updates, and downloads an engine that only migrations need.
    env: { ...process.env, CHECKPOINT_DISABLE: "1", PRISMA_SCHEMA_ENGINE_BINARY: "/bin/false" }
  })
  return createRequire(import.meta.url)(join(folder, "client"))
}

let generated

export const openPrisma7 = (connectionString) => {
  const { PrismaClient } = generated ??= generatePrisma()
  const root = new PrismaClient({
    adapter: new PrismaPg({ connectionString }),
    // A slow machine is not a defect.
    transactionOptions: { maxWait: 120_000, timeout: 120_000 }
  })
  onTestFinished(() => root.$disconnect())
  const { db, transaction } = ambient(root, (handle, work) => handle.$transaction(work))
  return {
    transaction,
    read: async (id) => (await db().prices.findUnique({ where: { id } })).euros,
    write: (id, euros) => db().prices.update({ where: { id }, data: { euros } })
  }
}

export const openPrisma8 = (url) => {
  const requiredCapabilities = [...postgres15, "conn.interactiveTransactions"]
  const contract = defineContract(
    { requiredCapabilities },
    ({ field, model, type }) => {
      const fields = { id: field.column(type.Int()).id(), euros: field.column(type.Int()) }
      return { models: { Price: model("Price", { fields }).sql({ table: "prices" }) } }
    }
  )
  const root = postgres({ contract, url, transactionOptions: { timeout: null } })
  onTestFinished(() => root.close())
  const { db, transaction } = ambient(root, (handle, work) => handle.transaction(work))
  return {
    transaction,
    read: async (id) => (await db().orm.public.Price.first({ id })).euros,
    write: (id, euros) => db().orm.public.Price.where({ id }).updateFirst({ euros })
  }
}

/** With `useCLS`, Sequelize finds the transaction of a query by itself. */
export const openSequelize = (url) => {
  const context = namespaceOfTest()
  Sequelize.useCLS(context)
  const root = new Sequelize(url, { logging: false })
  onTestFinished(() => root.close())
  const Price = root.define("price", { euros: DataTypes.INTEGER }, { timestamps: false })
  return {
    transaction: (work) => root.transaction({ transaction: context.get("transaction") }, work),
    read: async (id) => (await Price.findByPk(id)).euros,
    write: (id, euros) => Price.update({ euros }, { where: { id } }),
    inTransaction: () => Boolean(context.get("transaction"))
  }
}
