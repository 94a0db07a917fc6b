/**
 * The log entries of the state machines of applications, and their encoding as text: a letter for
 * the kind, then the contents.
 */
import { Result, Schema } from "effect"

/** A member announces which version of the state machine it knows. */
const Announcement = Schema.Struct({
  machine: Schema.String,
  member: Schema.String,
  version: Schema.Number,
  /** The members of the cluster at the time of the announcement. */
  members: Schema.Array(Schema.String)
})

export type Announcement = typeof Announcement.Type

export type LogCommand =
  /**
   * A command of the application. `id` is only used by the simulator, to tell equal commands apart.
   */
  | { readonly _tag: "Command"; readonly json: string; readonly id?: number }
  /** The leader's clock, in milliseconds since 1970. */
  | { readonly _tag: "Time"; readonly millis: number }
  | ({ readonly _tag: "Announcement" } & Announcement)

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const announcement = Schema.fromJsonString(Announcement)
const encodeAnnouncement = Schema.encodeSync(announcement)
const decodeAnnouncement = Schema.decodeUnknownResult(announcement)

export const encode = (command: LogCommand): Uint8Array => {
  switch (command._tag) {
    case "Command":
      return encoder.encode(`c${command.id ?? ""}:${command.json}`)
    case "Time":
      return encoder.encode(`t${command.millis}`)
    case "Announcement":
      return encoder.encode(`v${encodeAnnouncement(command)}`)
  }
}

/** Decodes a log entry. Returns undefined if the entry is not an encoded `LogCommand`. */
export const decode = (bytes: Uint8Array): LogCommand | undefined => {
  const text = decoder.decode(bytes)
  switch (text[0]) {
    case "c":
      return { _tag: "Command", json: text.slice(text.indexOf(":") + 1) }
    case "t":
      return { _tag: "Time", millis: Number(text.slice(1)) }
    case "v": {
      const read = decodeAnnouncement(text.slice(1))
      return Result.isFailure(read) ? undefined : { _tag: "Announcement", ...read.success }
    }
    default:
      return undefined
  }
}
