/**
 * All links between pages work, and all pages and files that the documentation, messages and
 * comments name exist.
 * The package contains all of them (test/Package.medium.test.ts).
 */
import { assert, it } from "@effect/vitest"
import { existsSync } from "node:fs"
import { dirname, join, normalize } from "node:path"
import { filesIn, linksOf, read, root, textOf } from "./Markdown.ts"

const pages = ["README.md", "CHANGELOG.md", ...filesIn("docs", ".md")]

/** The anchors that GitHub creates for headings. It numbers those that are repeated. */
const headingsOf = (page: string): ReadonlyArray<string> =>
  [...textOf(page).matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) =>
    title.toLowerCase().replace(/[^\p{L}\p{N}\s_-]/gu, "").replace(/\s/g, "-")
  ).map((anchor, at, all) => {
    const earlier = all.slice(0, at).filter((each) => each === anchor).length
    return earlier === 0 ? anchor : `${anchor}-${earlier}`
  })

const anchorsOf = (page: string): ReadonlyArray<string> => [
  ...headingsOf(page),
  ...[...page.matchAll(/<a id="([^"]+)">/g)].map(([, id]) => id!)
]

const anchors = new Map(pages.map((page) => [normalize(page), anchorsOf(read(page))]))

/** The files of this project that a page names, such as `src/raft/Raft.ts` or `raft/Raft.ts`. */
const filesNamedIn = (page: string): ReadonlyArray<string> =>
  [...page.matchAll(/`([^`\n]+)`/g)].flatMap(([, code = ""]) => {
    if (/^(src|test|docs|scripts|\.ci)\/[\w./-]*$/.test(code)) return [code]
    return /^[a-z]+\/[\w./-]+\.ts$/.test(code) ? [`src/${code}`] : []
  })

/** Describes what is wrong with a link in the page `from`, if anything. */
const problemOf = (from: string, target: string): string | undefined => {
  if (/^https?:/.test(target)) return undefined
  const [path = "", anchor] = target.split("#")
  const page = path === "" ? from : normalize(join(dirname(from), path))
  if (!existsSync(join(root, page))) return `${from}: ${target}: there is no ${page}`
  if (anchor === undefined || anchors.get(normalize(page))?.includes(anchor)) return undefined
  return `${from}: ${target}: ${page} has no such heading`
}

it("every link in the documentation leads to a page and a heading", () => {
  const links = pages.flatMap((page) =>
    linksOf(read(page)).map((target) => [page, target] as const)
  )
  assert.isNotEmpty(links)
  assert.deepStrictEqual(links.flatMap(([page, target]) => problemOf(page, target) ?? []), [])
})

it("no page has an anchor twice", () => {
  const repeated = [...anchors].flatMap(([page, all]) =>
    all.filter((anchor, at) => all.indexOf(anchor) < at).map((anchor) => `${page}#${anchor}`)
  )
  assert.deepStrictEqual(repeated, [])
})

it("every page that the code names exists", () => {
  const named = [...filesIn("src", ".ts"), ...filesIn("deploy", "")].flatMap((file) =>
    [...read(file).matchAll(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g)].map(([target]) =>
      [file, target] as const
    )
  )
  assert.isNotEmpty(named)
  const problems = named.flatMap(([file, target]) => {
    const problem = problemOf("README.md", target)
    return problem === undefined ? [] : [`${file}: ${problem}`]
  })
  assert.deepStrictEqual(problems, [])
})

/** What the messages, alerts and scripts of releases name. Users keep copies of these. */
const RELEASED: Readonly<Record<string, ReadonlyArray<string>>> = {
  deployment: ["a-pod-that-lost-its-volume", "hosts-that-are-unreachable"],
  monitoring: [
    "a-member-is-down",
    "a-node-cannot-catch-up",
    "a-node-is-slow",
    "the-leader-is-congested",
    "writes-are-refused",
    "writes-have-an-unknown-outcome"
  ],
  operations: [
    "a-file-rots-while-the-node-runs",
    "a-full-disk",
    "a-lost-data-folder",
    "a-lost-majority",
    "a-wrong-clock",
    "an-entry-stops-every-node",
    "copy-a-cluster-for-staging",
    "elections-without-a-failure",
    "limit-the-memory",
    "locked-out-by-a-copy",
    "memory-limit-and-eviction",
    "overload",
    "replicas-differ"
  ],
  scripts: ["long-scripts"],
  security: ["tls-for-clients"],
  upgrades: ["rolling-upgrade"]
}

it("every page and heading that a release names still exists", () => {
  const problems = Object.entries(RELEASED).flatMap(([page, named]) =>
    named.flatMap((anchor) => problemOf("README.md", `docs/${page}.md#${anchor}`) ?? [])
  )
  assert.deepStrictEqual(problems, [])
})

it("every file that the documentation names exists", () => {
  const named = pages.flatMap((page) =>
    filesNamedIn(read(page)).map((file) => [page, file] as const)
  )
  assert.isNotEmpty(named)
  assert.deepStrictEqual(named.filter(([, file]) => !existsSync(join(root, file))), [])
})
