/** Statements in the prose of the documentation that can be compared with the code. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as CommandFlags from "../../src/cli/CommandFlags.ts"
import * as Flags from "../../src/cli/Flags.ts"
import { openMemory } from "../../src/promise/index.ts"
import { serve } from "../redis/FakeServer.ts"
import { filesIn, linksOf, read } from "./Markdown.ts"

/** Matches the pages that name the flags of test scripts, and explain how feature levels work. */
const FOR_DEVELOPERS = /^docs\/(adr\/|architecture|contributing\/)/

const guides = ["README.md", ...filesIn("docs", ".md")].filter((page) => !FOR_DEVELOPERS.test(page))

/** Flags of other programs and of the benchmarks, which guides name without their program. */
const FOREIGN_FLAGS = [
  "legacy-peer-deps",
  "publish",
  "restart",
  "max-old-space-size",
  "max-semi-space-size",
  "only",
  "namespace",
  "cascade",
  "pause",
  "disable-hot-restart"
]

/** Messages of redis-py, Envoy and Node.js. */
const FOREIGN_MESSAGES = [
  "No master found",
  "Fault Injected: Error",
  "ERR_PACKAGE_PATH_NOT_EXPORTED"
]

/** Code that begins with a flag, and the command lines of raftcache. */
const ARGUMENTS = /`--\w[^`]*`|(?:`|\$ )(?:raftcache|node dist\/main\.js) (?:\\\n|[^`|\n])*/g

const isReference = (page: string): boolean => page.startsWith("docs/reference/")

const unwrapped = (page: string): string => read(page).replace(/\s+/g, " ")

it("every flag that a guide names exists", () => {
  const own = CommandFlags.all.flatMap((table) => Object.entries(Flags.byName(table)))
    .flatMap(([name, { alias = name, isSecret }]) => isSecret === true ? [] : [name, alias])
  const known = new Set([...own, "help", "version", ...FOREIGN_FLAGS])
  const named = guides.flatMap((page) =>
    (read(page).match(ARGUMENTS) ?? [])
      .flatMap((code) => code.match(/(?<=--)\w[\w-]*/g) ?? [])
      .map((flag) => ({ page, flag }))
  )
  assert.isNotEmpty(named)
  assert.deepStrictEqual(named.filter(({ flag }) => !known.has(flag)), [])
})

it("only the guide to upgrades names feature levels and older versions", () => {
  const mention = /feature level|\blevel \d| (?:before|since|of|version) 0\.\d+\.\d/i
  const pages = guides.filter((page) => !isReference(page) && mention.test(unwrapped(page)))
  assert.sameMembers(pages, ["docs/upgrades.md"])
})

it("the index lists every page", () => {
  const listed = linksOf(read("docs/README.md")).map((target) => `docs/${target}`)
  const pages = filesIn("docs", ".md").filter((page) => !/^docs\/(adr\/\d|README)/.test(page))
  assert.includeMembers(listed, pages)
})

it.effect("a command that is quoted as unsupported gets the quoted error", () =>
  Effect.gen(function*() {
    const { ask } = yield* serve()
    const text = guides.map(unwrapped).join(" ")
    const quoted = [...text.matchAll(/`-?(ERR ([A-Z ]+) is not supported[^`]*)`/g)]
    assert.isNotEmpty(quoted)
    for (const [, error, command] of quoted) {
      const { message } = yield* Effect.flip(ask(...command!.split(" ")))
      assert.include(message, error!)
    }
  }))

it.effect("the commands that a script is said not to have are refused there", () =>
  Effect.gen(function*() {
    const { ask } = yield* serve()
    const [, names] = /Others, such as (.*?), are refused/.exec(
      unwrapped("docs/reference/scripts.md")
    )!
    for (const name of names!.match(/[A-Z]+/g)!) {
      const { message } = yield* Effect.flip(ask("EVAL", `return redis.call('${name}')`, "0"))
      assert.include(message, "not allowed from script", name)
    }
  }))

it("every message that troubleshooting quotes is in the source", () => {
  const files = [...filesIn("src", ".ts"), "scripts/effect-check.mjs"]
  const source = files.map(read).join("").replace(/["`']\s*\+\s*["`']/g, "")
  const quoted = [...read("docs/troubleshooting.md").matchAll(/^\| (`.*?) \|/gm)]
    .flatMap(([, cell]) => [...cell!.matchAll(/`([^`]*)`/g)])
    .flatMap(([, quote]) => quote!.split("...").map((part) => part.trim()))
  assert.sameMembers(quoted.filter((part) => !source.includes(part)), FOREIGN_MESSAGES)
})

it("cached stores the values of Temporal, URLs and regular expressions", async () => {
  const now = Temporal.ZonedDateTime.from("2027-01-02T03:04:05.123456789[Europe/Berlin]")
  const date = now.toPlainDate()
  const values = [
    now,
    now.toInstant(),
    now.toPlainDateTime(),
    now.toPlainTime(),
    date,
    date.toPlainYearMonth(),
    date.toPlainMonthDay(),
    Temporal.Duration.from({ milliseconds: 1_500 }),
    new URL("http://localhost/a?b"),
    new URLSearchParams("a=1"),
    /a/gi
  ]
  let loads = 0
  const cache = await openMemory()
  const cached = cache.cached({ prefix: "a:", ttl: "5m", load: () => ({ values, load: ++loads }) })
  const stored = await cached.get("a").then(() => cached.get("a")).finally(() => cache.close())
  const describe = (value: object) => [value.constructor, String(value)]
  assert.strictEqual(stored!.load, 1)
  assert.deepStrictEqual(stored!.values.map(describe), values.map(describe))
})
