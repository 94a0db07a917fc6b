/**
 * Reads a file that an option names. As is usual for commands, `-` is the standard input, and a
 * pipe will do, such as that of `<(vault read ...)`.
 */
import { createReadStream } from "node:fs"
import { stat } from "node:fs/promises"
import * as TextInput from "./TextInput.ts"

/** Opening `/dev/stdin` fails if the input is a socket, as under `ssh` or in a child of Node.js. */
export const isStandardInput = (path: string): boolean => path === "-" || path === "/dev/stdin"

export const isStandardOutput = (path: string | undefined): boolean =>
  path === "-" || path === "/dev/stdout"

/** Whether the contents can be read only once, from the beginning to the end. */
export const isStream = async (path: string): Promise<boolean> => {
  if (isStandardInput(path)) return true
  const found = await stat(path).catch(() => undefined)
  return found !== undefined && (found.isFIFO() || found.isCharacterDevice())
}

export const open = (path: string): AsyncIterable<Uint8Array> =>
  isStandardInput(path) ? process.stdin : createReadStream(path)

const readAll = async (path: string, limitBytes: number): Promise<string> => {
  const chunks: Array<Uint8Array> = []
  let bytes = 0
  for await (const chunk of open(path)) {
    // A device may have no end.
    if ((bytes += chunk.length) > limitBytes) {
      throw new Error(`it is not a file of at most ${limitBytes} bytes`)
    }
    chunks.push(chunk)
  }
  return TextInput.decode(Buffer.concat(chunks))
}

/** The contents of streams, for the files that are read again, such as certificates. */
const streamed = new Map<string, Promise<string>>()

export const readText = async (path: string, limitBytes: number): Promise<string> => {
  if (!await isStream(path)) return readAll(path, limitBytes)
  return streamed.getOrInsertComputed(path, () => readAll(path, limitBytes))
}
