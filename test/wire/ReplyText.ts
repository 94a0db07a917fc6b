import type { Writer } from "../../src/wire/RespReply.ts"

/** The written bytes as a string, one character per byte. */
export const textOf = (writer: Writer): string => Buffer.concat(writer.written()).toString("latin1")
