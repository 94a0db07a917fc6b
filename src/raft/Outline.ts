/**
 * What a log knows about the entries that are only on disk (LogTail.ts): their terms, their
 * configurations and their approximate sizes. It takes one small object for a mebibyte of entries.
 */
import type { Membership } from "./Entry.ts"
import type { Index, Term } from "./EntryId.ts"

/** A span takes no more entries when it has this size. */
const SPAN_BYTES = 1 << 20

/** The entries from `first` to `last` inclusive, which have the same term. */
export interface Span {
  readonly first: Index
  readonly last: Index
  readonly term: Term
  /** The total size of the span's entries, as in `Entry.sizeBytes`. */
  readonly bytes: number
  /** An entry with a configuration is a span of its own, and stays in memory. */
  readonly membership: Membership | undefined
}

/** Spans without gaps, oldest first. */
export type Outline = ReadonlyArray<Span>

/** An outline that is being extended. Only its last span changes. */
export type Draft = Array<{ -readonly [Key in keyof Span]: Span[Key] }>

export const draft = (self: Outline): Draft =>
  self.length === 0 ? [] : self.with(self.length - 1, { ...self.at(-1)! })

/** Adds the entry that follows the last one. */
export const add = (
  self: Draft,
  index: Index,
  term: Term,
  bytes: number,
  membership: Membership | undefined
): void => {
  const open = self[self.length - 1]
  const hasRoom = open?.term === term && open.membership === undefined && open.bytes < SPAN_BYTES
  if (hasRoom && membership === undefined) {
    open.last = index
    open.bytes += bytes
  } else {
    self.push({ first: index, last: index, term, bytes, membership })
  }
}

/** The one of the ordered `spans` that contains `index`, if any. */
export const find = <A extends Pick<Span, "first" | "last">>(
  spans: ReadonlyArray<A>,
  index: Index
): A | undefined => {
  for (let low = 0, high = spans.length; low < high;) {
    const middle = (low + high) >>> 1
    const span = spans[middle]!
    if (index > span.last) low = middle + 1
    else if (index >= span.first) return span
    else high = middle
  }
  return undefined
}

/** The size that counts for each entry of the span. `slice` does not change it. */
export const entryBytes = ({ bytes, first, last }: Span): number =>
  Math.floor(bytes / (last - first + 1))

/** The part with the entries from `from` to `upTo` inclusive. */
export const slice = (self: Outline, from: Index, upTo: Index): Draft => {
  const part: Draft = []
  for (const span of self) {
    const first = Math.max(span.first, from)
    const last = Math.min(span.last, upTo)
    if (first > last) continue
    part.push({ ...span, first, last, bytes: entryBytes(span) * (last - first + 1) })
  }
  return part
}

export const memberships = (self: Outline): ReadonlyArray<Membership> =>
  self.flatMap(({ membership }) => membership ?? [])
