/** Which files of a server with `appendonly yes` an import takes. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, symlinkSync, utimesSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import { gzipSync } from "node:zlib"
import * as Aof from "../../../src/cli/import/Aof.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"
import { skip } from "../../process/Tool.ts"

const BASE = "a.aof.2.base.rdb"
const INCR = "a.aof.2.incr.aof"
const COMMAND = "*1\r\n$8\r\nFLUSHALL\r\n"

type Contents = Readonly<Record<string, string | Uint8Array>>

/** Each file is newer than those before it. */
const folderWith = (files: Contents) =>
  Effect.tap(
    temporaryFolder,
    (folder) =>
      Effect.sync(() => Object.entries(files).forEach(([name, contents], seconds) => {
        const path = Path.join(folder, name)
        mkdirSync(Path.dirname(path), { recursive: true })
        writeFileSync(path, contents)
        utimesSync(path, seconds, seconds)
      }))
  )

const verdictOn = (folder: string, name: string, isAofBase: boolean, text = "REDIS0010") =>
  Effect.match(Aof.check({ name, path: Path.join(folder, name) }, { text, isAofBase }), {
    onFailure: () => "refused",
    onSuccess: (warning) => warning === undefined ? "taken" : "warned of"
  })

describe("the base of an AOF", () => {
  it.effect.each<readonly [string, string, Contents]>([
    ["refused", "beside commands", { [INCR]: "", "a.aof.3.incr.aof": COMMAND }],
    ["refused", "beside gzipped commands", { [`${INCR}.gz`]: gzipSync(COMMAND) }],
    ["refused", "beside a later base", { "a.aof.3.base.rdb": "REDIS" }],
    ["warned of", "alone", {}],
    ["warned of", "beside no commands", { [INCR]: "", [`${INCR}.gz`]: gzipSync("") }],
    ["warned of", "beside another AOF", { "b.aof.2.incr.aof": COMMAND }],
    ["warned of", "beside commands that it includes", {
      [INCR]: COMMAND,
      "a.aof.manifest": `file ${INCR} seq 2 type h\n`
    }]
  ])("is %s %s", ([verdict, , others]) =>
    Effect.gen(function*() {
      const folder = yield* folderWith({ [BASE]: "REDIS", ...others })
      assert.strictEqual(yield* verdictOn(folder, BASE, true), verdict)
    }))

  it.effect("is known by its name and by its contents", () =>
    Effect.gen(function*() {
      const folder = yield* folderWith({ [BASE]: "REDIS", "copy": "REDIS", [INCR]: COMMAND })
      assert.strictEqual(yield* verdictOn(folder, BASE, false), "refused")
      assert.strictEqual(yield* verdictOn(folder, "copy", true), "refused")
    }))

  it.effect("is known through a link", (context) => {
    if (process.platform === "win32") skip(context, "a symbolic link needs a privilege on Windows")
    return Effect.gen(function*() {
      const folder = yield* folderWith({ [BASE]: "REDIS", [INCR]: COMMAND })
      const elsewhere = yield* temporaryFolder
      symlinkSync(Path.join(folder, BASE), Path.join(elsewhere, "link"))
      assert.strictEqual(yield* verdictOn(elsewhere, "link", true), "refused")
    })
  })
})

it.effect.each([COMMAND, "#TS:17000", "file a.ao"])(
  "a file that begins with %j is refused",
  (text) =>
    Effect.gen(function*() {
      assert.strictEqual(yield* verdictOn(yield* temporaryFolder, "any", false, text), "refused")
    })
)

it.effect("an RDB file is warned of if the AOF of its server is newer", () =>
  Effect.gen(function*() {
    const folder = yield* folderWith({
      "old.rdb": "",
      [`appendonlydir/${INCR}`]: COMMAND,
      "new.rdb": ""
    })
    assert.strictEqual(yield* verdictOn(folder, "old.rdb", false), "warned of")
    assert.strictEqual(yield* verdictOn(folder, "new.rdb", false), "taken")
  }))
