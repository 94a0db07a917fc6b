/** What `raftcache keys` and `raftcache locks` print. Names have one character for each byte. */
import { isUtf8 } from "node:buffer"
import { quote } from "../kv/CommandText.ts"

export type Sum = [prefix: string, database: number, keys: number, bytes: number, evictable: number]

export type Grant = [name: string, holder: string, token: number, age: number, waiters: number]

export interface Output {
  readonly text: string
  readonly json: unknown
}

/** The text shows only the largest prefixes, because each key may have its own. */
const PREFIXES_SHOWN = 40

const decoded = (name: string): string => Buffer.from(name, "latin1").toString()

/** Quotes a name unless it is one visible word. No byte of it can control a terminal. */
export const shown = (name: string): string =>
  isUtf8(Buffer.from(name, "latin1")) && /^[^\p{C}\p{Z}"\\]+$/u.test(decoded(name))
    ? decoded(name)
    : quote(name)

/** Accepts the escapes of `shown`, so that each name that is printed can be given back. */
export const fromArgument = (argument: string): string =>
  Buffer.from(argument).toString("latin1")
    .replaceAll(/\\x([\da-f]{2})/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)))

/** Only ASCII, because `JSON.stringify` leaves some control characters as they are. */
export const toJson = (value: unknown): string =>
  JSON.stringify(value).replaceAll(
    /[^ -~]/g,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`
  ) + "\n"

/** Aligns all columns but the last, whose names can be long. */
const table = (rows: ReadonlyArray<ReadonlyArray<string>>): string => {
  const widths = rows[0]!.slice(0, -1).map((_, at) =>
    rows.reduce((most, row) => Math.max(most, row[at]!.length), 0)
  )
  return rows.map((row) => `${row.map((cell, at) => cell.padStart(widths[at] ?? 0)).join("  ")}\n`)
    .join("")
}

type Units = ReadonlyArray<readonly [size: number, unit: string]>

/** As in `--max-memory`, a megabyte is 1024 kilobytes. */
const BYTES: Units = [[2 ** 30, "GB"], [2 ** 20, "MB"], [2 ** 10, "KB"]]
const MILLIS: Units = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "min"], [1_000, "s"]]

const inUnits = (amount: number, units: Units): string => {
  const [size, unit] = units.find(([least]) => amount >= least) ?? units.at(-1)!
  return `${(amount / size).toFixed(1)} ${unit}`
}

const rowOf = (label: string, sums: ReadonlyArray<Sum>): ReadonlyArray<string> => {
  const total = (at: 2 | 3 | 4): number => sums.reduce((sum, each) => sum + each[at], 0)
  const share = `${Math.round(100 * total(4) / total(3))}%`
  return [inUnits(total(3), BYTES), `${total(2)}`, share, label]
}

export const ofKeys = (asked: string, sums: ReadonlyArray<Sum>): Output => {
  const labelOf = ([prefix, database]: Sum): string =>
    (prefix === asked ? "(no further colon)" : shown(prefix)) +
    (database === 0 ? "" : ` in database ${database}`)
  const rest = sums.slice(PREFIXES_SHOWN)
  const none = asked === "" ? "there are no keys\n" : `no key begins with ${quote(asked)}\n`
  return {
    text: sums.length === 0 ? none : table([
      ["MEMORY", "KEYS", "EVICTABLE", "PREFIX"],
      ...sums.slice(0, PREFIXES_SHOWN).map((sum) => rowOf(labelOf(sum), [sum])),
      ...rest.length > 0 ? [rowOf(`(${rest.length} more prefixes, see --json)`, rest)] : [],
      rowOf("(total)", sums)
    ]),
    json: {
      prefixes: sums.map(([prefix, database, keys, bytes, evictable]) => (
        { prefix: decoded(prefix), database, keys, bytes, evictable_bytes: evictable }
      ))
    }
  }
}

export const ofLocks = (grants: ReadonlyArray<Grant>): Output => ({
  text: grants.length === 0 ? "no lock is held\n" : table([
    ["TOKEN", "AGE", "WAITERS", "HOLDER", "NAME"],
    ...grants.map((
      [name, holder, token, age, waiters]
    ) => [`${token}`, inUnits(age, MILLIS), `${waiters}`, shown(holder), shown(name)])
  ]),
  json: {
    locks: grants.map(([name, holder, token, age, waiters]) => (
      { name: decoded(name), holder: decoded(holder), token, age_ms: age, waiters }
    ))
  }
})

const WARNING = "The work of its holder may still run. Only writes that check the fencing token " +
  "are protected (docs/guides/locks.md#release-the-lock-of-a-hung-holder)"

export const ofRelease = (name: string, token: number): Output => ({
  text: `released ${shown(name)}, which had the token ${token}\n${WARNING}\n`,
  json: { name: decoded(name), token, warning: WARNING }
})
