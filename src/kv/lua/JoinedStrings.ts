/**
 * V8 joins strings lazily, and allocates the result when it is first read. By then a script may
 * hold many such strings, and nobody has checked that there is room for them (`Meter.reserve`).
 */

/** A step cannot read enough shorter strings to matter. */
const LONG_BYTES = 1024

const ANYTHING = /^/

/** Makes V8 allocate a joined string now. A regular expression needs its bytes in one piece. */
export const flattened = (text: string): string => {
  if (text.length >= LONG_BYTES) ANYTHING.test(text)
  return text
}
