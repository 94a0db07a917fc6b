/** `npm run test:medium` and `npm run docs` install TypeDoc for this test. */
import { join } from "node:path"
import { assert, it } from "vitest"
import { read } from "../docs/Markdown.ts"
import { Program } from "../process/Program.ts"

it("docs/reference has the current declarations of every entry point", async () => {
  const program = new Program(["--check"], { script: join(import.meta.dirname, "reference.mjs") })
  const { code } = await program.ended
  assert.deepStrictEqual({ code, output: program.output }, { code: 0, output: "" })
})

it.each([
  ["raftcache", "type Write<A, E = never> = Effect.Effect<A, WriteError | E, RaftCache>"],
  ["promise", "| (Bytes extends true ? Uint8Array : string)"],
  ["promise-testing", "`partition(...names: readonly string[])"],
  ["raft", "Accept no more messages from it"]
])("%s.md has %s, of which TypeDoc's own text drops a part", (page, text) => {
  assert.include(read(`docs/reference/${page}.md`), text)
})

it("a page begins with its contents and its most used functions, and links to each method", () => {
  const page = read("docs/reference/promise.md")
  const headings = page.match(/(?<=^##+ ).*/gm)!.slice(0, 4)
  assert.deepStrictEqual(headings, ["Contents", "Exports", "connect", "open"])
  assert.include(page.split("## Exports")[0], "[`acquire`](#lease-acquire)")
  assert.notMatch(page, /^ *- `\w+\??[<(]/m)
})
