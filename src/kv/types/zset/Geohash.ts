/**
 * Positions on the earth as scores of a sorted set, as in Redis. The map is halved 26 times in both
 * directions, and a score has the bits of a cell's column and row in turn. So the positions in a
 * larger cell are a range of scores.
 */

/** In degrees. */
export interface Position {
  readonly longitude: number
  readonly latitude: number
}

/** A part of the map. As in Redis, the eastern and northern edges lie in cells beyond the map. */
export interface Cell {
  readonly column: number
  readonly row: number
  /** How often the map was halved. */
  readonly depth: number
}

export const DEPTH_LIMIT = 26

const LONGITUDE_LIMIT = 180

/** The edge of the Web Mercator projection. */
const LATITUDE_LIMIT = 85.05112878

export const isOnMap = ({ latitude, longitude }: Position): boolean =>
  Math.abs(longitude) <= LONGITUDE_LIMIT && Math.abs(latitude) <= LATITUDE_LIMIT

const indexOf = (degrees: number, limit: number, depth: number): number =>
  Math.floor((degrees + limit) / (2 * limit) * (1 << depth))

const edgeOf = (index: number, limit: number, depth: number): number =>
  index / (1 << depth) * (2 * limit) - limit

export const cellOf = ({ latitude, longitude }: Position, depth: number): Cell => ({
  column: indexOf(longitude, LONGITUDE_LIMIT, depth),
  row: indexOf(latitude, LATITUDE_LIMIT, depth),
  depth
})

/**
 * The cell that lies `east` columns to the east and `north` rows to the north. The map wraps around
 * in both directions.
 */
export const neighbourOf = ({ column, depth, row }: Cell, east: number, north: number): Cell => {
  const moved = (index: number, by: number): number =>
    by === 0 ? index : index + by & (1 << depth) - 1
  return { column: moved(column, east), row: moved(row, north), depth }
}

export type Bounds = Readonly<Record<"west" | "east" | "south" | "north", number>>

export const boundsOf = ({ column, depth, row }: Cell): Bounds => ({
  west: edgeOf(column, LONGITUDE_LIMIT, depth),
  east: edgeOf(column + 1 >>> 0, LONGITUDE_LIMIT, depth),
  south: edgeOf(row, LATITUDE_LIMIT, depth),
  north: edgeOf(row + 1 >>> 0, LATITUDE_LIMIT, depth)
})

/** Moves the lowest 16 bits to the even ones of 32. */
const spread = (bits: number): number => {
  bits = (bits & 0xff | (bits & 0xff00) << 8) & 0x00ff00ff
  bits = (bits | bits << 4) & 0x0f0f0f0f
  bits = (bits | bits << 2) & 0x33333333
  return (bits | bits << 1) & 0x55555555
}

/** The reverse of `spread`. */
const gather = (bits: number): number => {
  bits &= 0x55555555
  bits = (bits | bits >> 1) & 0x33333333
  bits = (bits | bits >> 2) & 0x0f0f0f0f
  bits = (bits | bits >> 4) & 0x00ff00ff
  return (bits | bits >> 8) & 0xffff
}

const HALF = 0x1_0000_0000

/** The first score in a cell, or with `cellsLater` 1 the first score after it. */
export const scoreOf = ({ column, depth, row }: Cell, cellsLater = 0): number => {
  const half = (shift: number): number => 2 * spread(column >> shift) + spread(row >> shift)
  const side = 1 << DEPTH_LIMIT - depth
  return (half(16) * HALF + (half(0) + cellsLater)) * side * side
}

/** The middle of a score's cell. ZADD can set any score: that is converted as by Redis on x86. */
export const positionOf = (score: number): Position => {
  const bits = score >= HALF * HALF ? 0 : Math.max(Math.trunc(score), -HALF * HALF / 2)
  const [high, low] = [Math.floor(bits / HALF) | 0, bits | 0]
  const indexAt = (shift: number): number => gather(high >> shift) * 0x1_0000 + gather(low >> shift)
  const cell = { column: indexAt(1), row: indexAt(0), depth: DEPTH_LIMIT }
  const { east, north, south, west } = boundsOf(cell)
  return {
    longitude: Math.min((west + east) / 2, LONGITUDE_LIMIT),
    latitude: Math.min((south + north) / 2, LATITUDE_LIMIT)
  }
}

const DIGITS = "0123456789bcdefghjkmnpqrstuvwxyz"
const DIGIT_BITS = 5
const POLE = 90

/** The standard geohash, whose map reaches the poles. Redis pads it to 11 digits with a zero. */
export const textOf = ({ latitude, longitude }: Position): string => {
  const column = indexOf(longitude, LONGITUDE_LIMIT, DEPTH_LIMIT)
  const row = indexOf(latitude, POLE, DEPTH_LIMIT)
  let text = ""
  for (let bit = 0, digit = 0; bit < 2 * DEPTH_LIMIT; bit++) {
    digit = digit << 1 | (bit % 2 === 0 ? column : row) >> DEPTH_LIMIT - 1 - (bit >> 1) & 1
    if ((bit + 1) % DIGIT_BITS === 0) text += DIGITS[digit & DIGITS.length - 1]
  }
  return `${text}0`
}
