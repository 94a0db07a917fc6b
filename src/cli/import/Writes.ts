/**
 * The writes for a batch of pieces. Short strings can share one `MSET`, and so one entry of the
 * log, which costs each node far more than to store such a string.
 */
import { Array as Arrays, Result } from "effect"
import type { Command } from "../../live/RedisClient.ts"
import * as Piece from "./Piece.ts"

/** Maximum number of keys in one `MSET`. */
export const JOINED_KEYS = 64

/** Maximum length of such a key with its value. An entry then has about 64 KiB at most. */
export const JOINED_BYTES = 1024

export interface Write {
  readonly pieces: ReadonlyArray<Piece.Piece>
  readonly commands: ReadonlyArray<Command>
}

type StringPiece = Extract<Piece.Piece, { _tag: "String" }>

export const separate = (pieces: ReadonlyArray<Piece.Piece>): ReadonlyArray<Write> =>
  pieces.map((piece) => ({ pieces: [piece], commands: Piece.toCommands(piece) }))

/**
 * Joining changes the order, so a key with several pieces is never joined. The joined strings come
 * last, because they may need the memory that a deletion frees.
 */
export const joined = (pieces: ReadonlyArray<Piece.Piece>): ReadonlyArray<Write> => {
  const isRepeated = new Map<string, boolean>()
  for (const { key } of pieces) isRepeated.set(key, isRepeated.has(key))
  const isJoinable = (piece: Piece.Piece): piece is StringPiece =>
    piece._tag === "String" && piece.expiresAtMillis === undefined &&
    piece.key.length + piece.value.length <= JOINED_BYTES && !isRepeated.get(piece.key)
  const [strings, others] = Arrays.partition(
    pieces,
    (piece) => isJoinable(piece) ? Result.succeed(piece) : Result.fail(piece)
  )
  return [...separate(others), ...Arrays.chunksOf(strings, JOINED_KEYS).map(join)]
}

const join = (pieces: ReadonlyArray<StringPiece>): Write => {
  const command: Array<string> = ["MSET"]
  for (const { key, value } of pieces) command.push(key, value)
  return { pieces, commands: [command] }
}

export const isJoined = (command: Command | undefined): boolean => command?.[0] === "MSET"
