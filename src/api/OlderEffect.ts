/**
 * `raftcache/promise` works beside every release of Effect. Its own copy does not recognize the
 * values of older releases, which mark their types with symbols.
 */
export const hasType = (
  value: unknown,
  type: "Either" | "Equal" | "Option" | "Redacted"
): boolean => Symbol.for(`effect/${type}`) in Object(value)
