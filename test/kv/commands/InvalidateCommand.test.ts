/** What level 12 adds to the store for `cached`: INVALIDATE, `Refill`, and wildcards. */
import { describe, expect, it } from "vitest"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Envelope from "../../../src/contract/Envelope.ts"
import type { Key } from "../../../src/contract/Key.ts"
import { FORMATS } from "../../../src/contract/LoadedValue.ts"
import { LEASE_LOST } from "../../../src/contract/replies/ErrorTexts.ts"
import * as Footprint from "../../../src/kv/Footprint.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { Replica, TAKE } from "../old/Rule.ts"

const OF_ROW = "raftcache:tag:row:7\xef\xb7\x90"
const OF_ROWS = "raftcache:tag:row:\xef\xb7\x90*"
const OF_ALL = "raftcache:tag:\xef\xb7\x90*"

class Store extends Replica {
  #claims = 0

  constructor() {
    super(12)
  }

  has(key: string): boolean {
    return this.store.find(key as Key) !== undefined
  }

  /** Claims a key, and returns the command that stores its value. */
  load(key: string, tags: ReadonlyArray<string> = [], _tag: "Fill" | "Refill" = "Fill") {
    const token = this.apply({ ...TAKE, name: `k${key}`, number: ++this.#claims }) as number
    const packed = { format: "json", payload: Uint8Array.of(49), tags: tags as Array<Key> } as const
    const times = { freshMillis: 1_000, staleMillis: 0 }
    return { ...Envelope.fill("", "" as Key, key as Key, token, { ...packed, ...times })!, _tag }
  }
}

const namesOf = (count: number, prefix: string): Array<string> =>
  Array.from({ length: count }, (_, at) => prefix + at)

describe("INVALIDATE", () => {
  it.each(FORMATS.flatMap((name) => [name, `${name}@2` as const]))(
    "deletes a value of the format %s",
    (format) => {
      const store = new Store()
      const packed = { format, payload: Uint8Array.of(1), tags: undefined }
      const times = { freshMillis: 1, staleMillis: Infinity }
      const { value } = Envelope.fill("", "row:" as Key, "row:7" as Key, 1, {
        ...packed,
        ...times
      })!
      store.send("SET", "row:7", Latin1.decode(value, 0, value.length))
      expect([store.send("INVALIDATE", "row:7", "row:8"), store.has("row:7")]).toEqual([1, false])
    }
  )

  it.each([
    ["SET", "row:7", "tea"],
    ["SET", "row:7", `[1,"tea",2,["green"]]`],
    ["SET", "row:7", `[1,"json"]`],
    ["HSET", "row:7", "theme", "dark"],
    ["RPUSH", "row:7", `[1,"json",0,null]\n1`]
  ])("keeps the key after %s %s %s, but outdates the values that have read it", (...words) => {
    const store = new Store()
    store.send(...words)
    store.apply(store.load("page", [OF_ROW]))
    expect(store.send("INVALIDATE", "row:7")).toBe(0)
    expect([store.has("row:7"), store.has(OF_ROW)]).toEqual([true, false])
  })

  it("deletes a tag", () => {
    const store = new Store()
    store.apply(store.load("page", ["raftcache:tag:menu"]))
    expect(store.send("INVALIDATE", "raftcache:tag:menu")).toBe(1)
  })

  it("is not for scripts", () => {
    expect(new Store().eval("return redis.call('invalidate', 'a')")).toMatch("not allowed")
  })

  it.each([[OF_ROW, "row:"], ["raftcache:tag:row:7", "raftcache:tag:row:"]])(
    "of 10,000 others lets a value with 900 tags like %s be stored",
    (tag, prefix) => {
      const store = new Store()
      const fill = store.load("page", namesOf(900, "").map((id) => tag.replace("7", `my ${id}`)))
      store.send("INVALIDATE", ...namesOf(10_000, prefix))
      expect(store.apply(fill)).toBe("OK")
    }
  )

  it("of more keys than a node remembers refuses only the nested loads that are running", () => {
    const store = new Store()
    const [nested, plain] = [store.load("a", [OF_ROW]), store.load("b", ["raftcache:tag:menu"])]
    store.send("INVALIDATE", "row:7")
    for (const kind of "abcdefg") store.send("INVALIDATE", ...namesOf(10_000, kind))
    const later = store.load("c", [OF_ROW])
    expect(store.store.leases.deletedTags.encode()!.length).toBeLessThan(100_000)
    expect([later, nested, plain].map((fill) => store.reloaded().apply(fill))).toEqual([
      "OK",
      LEASE_LOST,
      "OK"
    ])
  })
})

const ENDINGS: Record<string, [(store: Store) => Command.Command, ReadonlyArray<string>]> = {
  "INVALIDATE of a key": [() => call("INVALIDATE", "row:7"), [OF_ROW, OF_ROWS, OF_ALL]],
  "INVALIDATE of another key": [() => call("INVALIDATE", "row:8"), [OF_ROWS, OF_ALL]],
  "INVALIDATE in another cache": [() => call("INVALIDATE", "user:7"), [OF_ALL]],
  "DEL of a tag": [() => call("DEL", "raftcache:tag:row:1:2"), [OF_ROWS, OF_ALL]],
  "GETDEL of a tag": [() => call("GETDEL", "raftcache:tag:menu"), [OF_ALL]],
  "DEL of a key": [() => call("DEL", "row:7"), []],
  "a fill": [(store) => store.load("row:7"), []],
  "the fill of a refresh": [(store) => store.load("row:7", [], "Refill"), [
    OF_ROW,
    OF_ROWS,
    OF_ALL
  ]],
  "the same in a batch": [
    (store) => ({ _tag: "Batch", commands: [store.load("row:7", [], "Refill")] }),
    [OF_ROW, OF_ROWS, OF_ALL]
  ],
  "the same without its claim": [
    (store) => ({ ...store.load("row:7", [], "Refill"), token: 0 }),
    []
  ]
}

const call = (...words: ReadonlyArray<string>): Command.Command => (
  { _tag: "Call", words: Command.words(...words) }
)

describe.each(Object.entries(ENDINGS))("%s", (_, [commandOf, deleted]) => {
  const tags = [OF_ROW, OF_ROWS, OF_ALL]

  it(`deletes ${deleted.length} of three implicit tags, and names them to local reads`, () => {
    const store = new Store()
    store.apply(store.load("page", tags))
    const command = commandOf(store)
    store.apply(command)
    expect(tags.filter((tag) => !store.has(tag))).toEqual(deleted)
    expect(Footprint.of(Command.encode(command))!.keys).toEqual(
      expect.arrayContaining([...deleted])
    )
  })

  it("refuses the running loads with these tags, also after a snapshot", () => {
    const store = new Store()
    const fills = tags.map((tag, at) => store.load(`page:${at}`, [tag]))
    store.apply(commandOf(store))
    const copy = store.reloaded()
    expect(digest(copy.store)).toBe(digest(store.store))
    for (const replica of [store, copy]) {
      expect(tags.filter((_, at) => replica.apply(fills[at]!) === LEASE_LOST)).toEqual(deleted)
    }
  })
})
