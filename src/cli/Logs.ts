/**
 * Logging of the command-line programs: one line per message, on stderr, so that stdout contains
 * only what the user asked for. An application that embeds the cache has its own loggers.
 */
import { Context, Effect, Layer, Logger, type LogLevel, References } from "effect"

/** `logfmt` is `key=value` pairs. */
export const formats = ["logfmt", "json"] as const

export type Format = typeof formats[number]

/** One flat object, with the names that logfmt has. */
const json = Logger.map(
  Logger.formatStructured,
  ({ annotations, cause, fiberId, level, message, timestamp }) =>
    JSON.stringify({ timestamp, level, fiber: fiberId, message, cause, ...annotations })
)

const loggers: Readonly<Record<Format, Logger.Logger<unknown, string>>> = {
  logfmt: Logger.formatLogFmt,
  json
}

const CurrentFormat = Context.Reference<Format>("raftcache/LogFormat", {
  defaultValue: () => "logfmt"
})

const logger = Logger.withConsoleError(
  Logger.make((entry) => loggers[entry.fiber.getRef(CurrentFormat)].log(entry))
)

export const layer = (level: LogLevel.LogLevel): Layer.Layer<never> =>
  Layer.merge(
    Logger.layer([logger]),
    Layer.succeed(References.MinimumLogLevel, level)
  )

/** Sets the format of all layers within an effect. */
export const inFormat = (format: Format) => Effect.provideService(CurrentFormat, format)

/** Adds the node's id to all log lines of an effect. */
export const ofNode = (id: string) => Effect.annotateLogs("node", id)
