/**
 * Checks an object of options against a table (OptionTable.ts), for callers without types. A node
 * must not refuse to start because of a mistake that it can live with, so most mistakes are
 * warnings: an unknown name is ignored, and a wrong value is replaced.
 */
import { Either, Predicate } from "effect"
import * as AddressHint from "./AddressHint.js"
import type { Flag, Syntax } from "./Flag.js"
import * as Spelling from "./Spelling.js"
import * as TypedText from "./TypedText.js"

/** The functions that take options. `open` stands for the `layer` of Effect 4, too. */
export type Entrance =
  | "open"
  | "RaftCache.layer"
  | "StateMachine.layer"
  | "openMachine"
  | "openMemory"
  | "openMemoryMachine"
  | "RedisServer.layer"
  | "connect"
  | "RaftCache.layerClient"

export interface Context {
  readonly entrance: Entrance
  /** The full name of the option that is checked, such as `redis.port`. */
  readonly name: string
  readonly warn: (message: string) => void
  /** Makes the whole check fail, whatever `Row.ifWrong` says. Returns the message. */
  readonly fail: (message: string) => string
}

/** A type of value. */
export interface Kind<A> {
  /** Converts any accepted spelling, and returns its own results unchanged. Left: the message. */
  readonly parse: (given: unknown, context: Context) => Either.Either<A, string>
  /** How a flag gives such a value. A flag of a kind without a syntax must bring its own. */
  readonly syntax?: Syntax<A>
  /** All values, if they can be listed. */
  readonly choices?: ReadonlyArray<string>
  /** The options within this one, if it is a group. */
  readonly table?: Readonly<Record<string, Row<unknown>>>
  /** Whether `null` is passed to `parse`, instead of meaning that the option is not set. */
  readonly takesNull?: true
}

export interface Row<A> {
  readonly kind: Kind<A>
  /** The value if the option is not set. */
  readonly default?: A
  /** What a wrong value causes: an error, or a warning and the default, or a warning and `use`. */
  readonly ifWrong: "refuse" | "default" | { readonly use: A }
  /** Whether the option must be set. If it is not, it counts as wrong. */
  readonly isRequired?: true
  /** The functions that take the option, if not all do. */
  readonly only?: ReadonlyArray<Entrance>
  /** The flag that sets the option. It inherits the syntax of `kind` and the default. */
  readonly flag?: Partial<Flag<A>> & Required<Pick<Flag<A>, "help" | "section">>
}

/** A row for each field of `O`. */
export type Table<O> = { readonly [Name in keyof O]-?: Row<Exclude<O[Name], undefined>> }

/** The kind of an object whose fields are options. */
export const group = <O>(table: Table<O>): Kind<O> => ({
  table,
  parse: (given, context) => {
    const rows: Readonly<Record<string, Row<unknown>>> = table
    if (!Predicate.isRecord(given)) {
      const names = Object.keys(rows).slice(0, EXAMPLE_NAMES).join(", ")
      return Either.left(`${context.name || "options"}: must be an object, with ${names}`)
    }
    const values = byName(given, rows, context)
    const checked: Record<string, unknown> = {}
    for (const [name, row] of Object.entries(rows)) {
      const value = valueOf(values.get(name), row, { ...context, name: within(context, name) })
      if (Either.isLeft(value)) return Either.left(value.left)
      if (value.right !== undefined) checked[name] = value.right
    }
    return Either.right(checked as O)
  }
})

export interface Outcome<O> {
  /** The left side is an error message. */
  readonly options: Either.Either<O, string>
  readonly warnings: ReadonlyArray<string>
}

/** Checks the options that were passed to `entrance`. */
export const check = <O>(table: Table<O>, given: unknown, entrance: Entrance): Outcome<O> => {
  const warnings: Array<string> = []
  const warn = (message: string): void => void warnings.push(TypedText.conceal(message))
  let failure: string | undefined
  const fail = (message: string): string => failure ??= message
  const options = group(table).parse(given, { entrance, name: "", warn, fail })
  if (failure !== undefined) return { options: Either.left(failure), warnings: [] }
  if ("at" in table && Either.isLeft(options) && /^(at is not set|options:)/.test(options.left)) {
    return { options: Either.left(AddressHint.messageOf(given)), warnings: [] }
  }
  return { options: Either.mapLeft(options, TypedText.conceal), warnings }
}

/** How many names of a group an error message lists. */
const EXAMPLE_NAMES = 3

const IN_DATABASE_0 = ". All keys are read and written in database 0. Separate them by a prefix"

/** What ignoring an option of a Redis client does to the data. */
const CONSEQUENCES = new Map([
  ["keyPrefix", ". Keys are read and written without that prefix. Add it to the keys yourself"],
  ["db", IN_DATABASE_0],
  ["database", IN_DATABASE_0]
])

const within = (context: Context, name: string): string =>
  context.name === "" ? name : `${context.name}.${name}`

/** The given values under their names in the table. Warns of those that have no effect. */
const byName = (
  given: Readonly<Record<string, unknown>>,
  rows: Readonly<Record<string, Row<unknown>>>,
  context: Context
): ReadonlyMap<string, unknown> => {
  const { entrance, warn } = context
  const names = Object.keys(rows)
  const taken = names.filter((name) => rows[name]!.only?.includes(entrance) ?? true)
  // Read by name, not by enumeration: the options may be getters of a class.
  const values = new Map(taken.map((name) => [name, given[name]]))
  for (const [written, value] of Object.entries(given)) {
    if (value === undefined || value === null || taken.includes(written)) continue
    const name = Spelling.match(written, names)
    const ignored = `the option ${JSON.stringify(within(context, written))} is ignored`
    if (name === undefined && names.length === 1) {
      warn(`${ignored}, because ${entrance} takes only "${names[0]}"`)
    } else if (name === undefined) {
      const hint = Spelling.hint(written, taken, (meant) => `"${within(context, meant)}"`)
      warn(
        `${ignored}, because there is no such option${
          CONSEQUENCES.get(within(context, written)) ?? hint
        }`
      )
    } else if (!taken.includes(name)) warn(`${ignored}, because ${entrance} does not take it`)
    else if (values.get(name) !== undefined) warn(`${ignored}, because "${name}" is set, too`)
    else values.set(name, value)
  }
  return values
}

const valueOf = <A>(
  given: unknown,
  row: Row<A>,
  context: Context
): Either.Either<A | undefined, string> => {
  const { ifWrong, isRequired, kind } = row
  // A condition gives `false`, as in `redis: isFirst && { port }`.
  const isSet = given === null
    ? kind.takesNull === true
    : given !== undefined && (given !== false || kind.table === undefined)
  if (!isSet && isRequired !== true) return Either.right(row.default)
  const parsed = isSet ? kind.parse(given, context) : Either.left(`${context.name} is not set`)
  if (Either.isRight(parsed) || ifWrong === "refuse") return parsed
  const used = ifWrong === "default" ? row.default : ifWrong.use
  const outcome = used === undefined
    ? "The option is ignored"
    : `The node uses ${JSON.stringify(used)}`
  context.warn(`${parsed.left}${parsed.left.endsWith("?") ? "" : "."} ${outcome}`)
  return Either.right(used)
}
