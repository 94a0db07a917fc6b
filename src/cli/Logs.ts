/**
 * Logging of the command-line programs: one line per message, on stderr, so that stdout contains
 * only what the user asked for. An application that embeds the cache has its own loggers.
 */
import { Effect, FiberRef, FiberRefs, Layer, Logger, type LogLevel, References } from "effect"

/** `logfmt` is `key=value` pairs. */
export const formats = ["logfmt", "json"] as const

export type Format = typeof formats[number]

/** One flat object, with the names that logfmt has. */
const json = Logger.map(
  Logger.structuredLogger,
  ({ annotations, cause, fiberId, logLevel, message, timestamp }) =>
    JSON.stringify({ timestamp, level: logLevel, fiber: fiberId, message, cause, ...annotations })
)

const loggers: Readonly<Record<Format, Logger.Logger<unknown, string>>> = {
  logfmt: Logger.logfmtLogger,
  json
}

const currentFormat = FiberRef.unsafeMake<Format>("logfmt")

/**
 * Shared by all calls of `layer`, so that an effect with two such layers logs each message once.
 */
const logger = Logger.withConsoleError(
  Logger.make((entry) => loggers[FiberRefs.getOrDefault(entry.context, currentFormat)].log(entry))
)

export const layer = (level: LogLevel.LogLevel): Layer.Layer<never> =>
  Layer.merge(
    Logger.replace(Logger.defaultLogger, logger),
    Layer.succeed(References.MinimumLogLevel, level)
  )

/** Sets the format of all layers within an effect. */
export const inFormat = (format: Format) => Effect.locally(currentFormat, format)

/** Adds the node's id to all log lines of an effect. */
export const ofNode = (id: string) => Effect.annotateLogs("node", id)
