/** Sizes in bytes, as options and `CONFIG SET` take them. */

const UNITS: Readonly<Record<string, number>> = {
  "": 1,
  b: 1,
  k: 1_000,
  kb: 2 ** 10,
  m: 1_000_000,
  mb: 2 ** 20,
  g: 1_000_000_000,
  gb: 2 ** 30
}

/**
 * Parses a size as Redis does: "100mb" is 100 × 2^20, "100m" is 100 × 10^6. Undefined if it is
 * invalid.
 */
export const parseBytes = (text: string): number | undefined => {
  const [, digits, unit] = /^(\d*)([a-z]*)$/i.exec(text) ?? []
  const unitBytes = UNITS[unit?.toLowerCase() ?? "none"]
  const bytes = Number(digits) * (unitBytes ?? NaN)
  return Number.isSafeInteger(bytes) ? bytes : undefined
}
