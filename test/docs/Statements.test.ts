/** Statements in the prose of the documentation that can be compared with the code. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as CommandFlags from "../../src/cli/CommandFlags.ts"
import * as Flags from "../../src/cli/Flags.ts"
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
