/**
 * The documentation's tables of commands, metrics, limits, options and mutants match the code.
 * `npm run docs` writes them into the pages instead of checking them.
 */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import * as FlagsTable from "./FlagsTable.ts"
import * as LimitsTable from "./LimitsTable.ts"
import * as MetricsTable from "./MetricsTable.ts"
import * as MutantsTable from "./MutantsTable.ts"
import * as RedisTable from "./RedisTable.ts"
import * as SettingsTable from "./SettingsTable.ts"
import * as SharesTable from "./SharesTable.ts"

const writes = process.env["RAFTCACHE_DOCS_WRITE"] === "1"

/** By page, the tables between the comments `<!-- name -->` and `<!-- end of name -->`. */
const pages: Readonly<Record<string, Readonly<Record<string, Effect.Effect<string>>>>> = {
  "redis-commands": {
    commands: Effect.sync(RedisTable.commands),
    missing: Effect.sync(RedisTable.missing)
  },
  "reference/redis-commands": { differences: Effect.sync(RedisTable.differences) },
  "reference/metrics": { metrics: Effect.sync(MetricsTable.metrics) },
  "contributing/mutants": { counts: Effect.sync(MutantsTable.counts) },
  "limits": { limits: Effect.sync(LimitsTable.common) },
  "reference/limits": {
    limits: Effect.sync(LimitsTable.further),
    shares: Effect.sync(SharesTable.shares)
  },
  "configuration": { flags: Effect.sync(FlagsTable.ofNode) },
  "reference/configuration": {
    flags: Effect.sync(FlagsTable.ofOthers),
    settings: SettingsTable.settings
  }
}

/** The page with this table in its place. */
const insert = (page: string, name: string, table: string): string =>
  page.replace(
    new RegExp(`(<!-- ${name} -->\n)[^]*(<!-- end of ${name} -->)`),
    (_, begin: string, end: string) => `${begin}\n${table}\n\n${end}`
  )

it.effect.each(Object.keys(pages))(
  "docs/%s.md has the current tables (to update them, run npm run docs)",
  (name) =>
    Effect.gen(function*() {
      const path = join(import.meta.dirname, "../../docs", `${name}.md`)
      const tables = yield* Effect.all(pages[name]!)
      const rendered = Object.entries(tables).reduce(
        (page, [table, text]) => insert(page, table, text),
        readFileSync(path, "utf8")
      )
      if (writes) writeFileSync(path, rendered)
      expect(readFileSync(path, "utf8")).toBe(rendered)
      for (const text of Object.values(tables)) expect(rendered).toContain(text)
    })
)
