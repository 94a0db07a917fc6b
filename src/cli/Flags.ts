/**
 * Reads options from flags, then from environment variables (`--data` is `RAFTCACHE_DATA`), then
 * from defaults. All three go through Effect's Config, so that a wrong value is reported in the
 * same way wherever it comes from.
 */
import { Config, ConfigError, ConfigProvider, Data, Effect, Either } from "effect"
import { parseArgs } from "node:util"
import type { ParseArgsConfig } from "node:util"
import * as Spelling from "../live/options/Spelling.js"

/** The command line is not valid. `message` says why. */
export class UsageError extends Data.TaggedError("UsageError")<{ readonly message: string }> {}

export type Spec = NonNullable<ParseArgsConfig["options"]>

const ENVIRONMENT_PREFIX = "RAFTCACHE_"

const toConfigName = (flag: string): string => flag.replaceAll("-", "_").toUpperCase()

const toFlag = (configName: string): string => `--${configName.replaceAll("_", "-").toLowerCase()}`

interface Parsed {
  /** The arguments that are neither flags nor values of flags. */
  readonly positionals: ReadonlyArray<string>
  readonly provider: ConfigProvider.ConfigProvider
}

/**
 * Reads flags and environment variables, and returns them as the source from which `read` takes the
 * options. Flags take precedence. Fails if a flag is unknown.
 */
export const parse = (
  argv: ReadonlyArray<string>,
  options: Spec,
  allowPositionals = true
): Either.Either<Parsed, UsageError> =>
  Either.try({
    try: () => {
      const { positionals, values } = parseArgs({
        args: [...argv],
        options,
        strict: true,
        allowPositionals
      })
      // Put environment variables and flags into one map. With `ConfigProvider.orElse` instead,
      // Effect would split the values of the environment variables at commas.
      const given = new Map<string, string>()
      for (const [name, value = ""] of Object.entries(process.env)) {
        if (name.startsWith(ENVIRONMENT_PREFIX)) {
          given.set(name.slice(ENVIRONMENT_PREFIX.length), value)
        }
      }
      for (const [flag, value] of Object.entries(values)) {
        if (value !== undefined) {
          given.set(toConfigName(flag), String(value))
        }
      }
      return { positionals, provider: ConfigProvider.fromMap(given) }
    },
    catch: (cause) => {
      const [sentence] = String((cause as Error).message).split(". ")
      return new UsageError({ message: sentence ?? "the flags are invalid" })
    }
  })

/** Like `parse`, but rejects positional arguments. */
export const provider = (
  argv: ReadonlyArray<string>,
  options: Spec
): Either.Either<ConfigProvider.ConfigProvider, UsageError> =>
  Either.map(parse(argv, options, false), ({ provider }) => provider)

/** Reads a configuration. The error for a wrong value names its flag. */
export const read = <A>(
  config: Config.Config<A>,
  source: ConfigProvider.ConfigProvider
): Effect.Effect<A, UsageError> =>
  Effect.mapError(source.load(config), (error) => new UsageError({ message: explain(error) }))

const explain = (error: ConfigError.ConfigError): string => {
  const leaves = leavesOf(error)
  const invalid = leaves.find(ConfigError.isInvalidData)
  if (invalid !== undefined) return `${flagOf(invalid.path)}: ${invalid.message}`
  const missing = leaves.find(ConfigError.isMissingData)
  return missing === undefined ? String(error) : `${flagOf(missing.path)} is missing`
}

const flagOf = (path: ReadonlyArray<string>): string => toFlag(path[path.length - 1] ?? "")

const leavesOf = (error: ConfigError.ConfigError): ReadonlyArray<ConfigError.ConfigError> =>
  error._op === "And" || error._op === "Or"
    ? [...leavesOf(error.left), ...leavesOf(error.right)]
    : [error]

/** One of `choices`, in any letter case. */
export const choice = <const A extends string>(
  name: string,
  choices: ReadonlyArray<A>
): Config.Config<A> =>
  Config.mapOrFail(
    Config.string(name),
    (text) =>
      Either.fromNullable(Spelling.match(text, choices), () =>
        ConfigError.InvalidData(
          [name],
          `Expected one of (${choices.join(", ")}), but received "${text}". ` +
            `Did you mean "${Spelling.nearest(text, choices)}"?`
        ))
  )

/** A whole number from `min` to `max`, inclusive. */
export const integer = (name: string, min: number, max: number): Config.Config<number> =>
  Config.integer(name).pipe(
    Config.validate({
      message: `Expected a number from ${min} to ${max}`,
      validation: (value) => value >= min && value <= max
    })
  )
