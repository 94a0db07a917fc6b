/**
 * One file of a `MemoryDisk`: the content that readers see, the synced content, and the changes
 * between the two.
 */

export interface File {
  content: Content
  synced: Content
  /** The changes that turn `synced` into `content`. */
  pending: Array<Change>
  /**
   * Number of changes removed from the front of `pending` so far. Syncs can overlap, so a sync uses
   * this number to find out which of its changes are still pending.
   */
  done: number
  /**
   * Ranges of bytes, `[from, to)`, that no later sync makes durable, because their own sync failed.
   */
  failedRanges: ReadonlyArray<readonly [from: number, to: number]>
}

/**
 * The content of a file: the first `length` bytes of `buffer`. They are never overwritten. An
 * append may use the rest of the buffer.
 */
export interface Content {
  readonly buffer: Uint8Array
  readonly length: number
}

export type Change =
  | { readonly _tag: "Append"; readonly bytes: Uint8Array }
  | { readonly _tag: "Truncate"; readonly size: number }

export const contentOf = (bytes: Uint8Array): Content => ({ buffer: bytes, length: bytes.length })

/** Returns a copy of at most the first `limit` bytes. */
export const bytesOf = ({ buffer, length }: Content, limit = length): Uint8Array =>
  buffer.slice(0, Math.min(limit, length))

export const make = (): File => {
  const empty = contentOf(new Uint8Array(0))
  return { content: empty, synced: empty, pending: [], done: 0, failedRanges: [] }
}

/**
 * Returns the file as it would be on the disk itself, not in the cache, after all pending writes:
 * ranges whose sync has failed are zeros.
 */
export const mediumBytesOf = (
  { content, failedRanges }: File,
  limit = content.length
): Uint8Array => {
  const bytes = bytesOf(content, limit)
  for (const [from, to] of failedRanges) bytes.fill(0, from, to)
  return bytes
}

/** Copies bytes from offset `from` on into `target`. Returns the number of copied bytes. */
export const fill = ({ content }: File, from: number, target: Uint8Array): number => {
  const end = Math.min(from + target.length, content.length)
  const part = content.buffer.subarray(Math.min(from, end), end)
  target.set(part)
  return part.length
}

/** Replaces the durable content, and discards unsynced changes. */
export const replace = (file: File, bytes: Uint8Array): void => {
  file.content = contentOf(bytes)
  file.synced = file.content
  file.done += file.pending.length
  file.pending = []
  file.failedRanges = []
}

export const change = (file: File, next: Change): void => {
  file.content = apply(file.content, next)
  // Data in a failed range never becomes durable. Truncating the file removes that data, so the
  // range must not apply to new data at the same offsets.
  if (next._tag === "Truncate") {
    file.failedRanges = file.failedRanges
      .filter(([from]) => from < next.size)
      .map(([from, to]) => [from, Math.min(to, next.size)])
  }
  file.pending.push(next)
}

const apply = (content: Content, change: Change): Content => {
  if (change._tag === "Truncate") return contentOf(content.buffer.slice(0, change.size))
  const length = content.length + change.bytes.length
  let { buffer } = content
  if (length > buffer.length) {
    buffer = new Uint8Array(length * 2)
    buffer.set(content.buffer.subarray(0, content.length))
  }
  buffer.set(change.bytes, content.length)
  return { buffer, length }
}

const stepsOf = (change: Change): number => change._tag === "Append" ? change.bytes.length : 1

export const countSteps = (file: File): number =>
  file.pending.reduce((count, change) => count + stepsOf(change), 0)

export const firstSteps = (file: File, count: number): Content => {
  let content = contentOf(bytesOf(file.synced))
  let left = count
  for (const change of file.pending) {
    if (left === 0) break
    const steps = Math.min(left, stepsOf(change))
    content = apply(
      content,
      change._tag === "Append" ? { ...change, bytes: change.bytes.slice(0, steps) } : change
    )
    left -= steps
  }
  return content
}

/**
 * Begins a sync, and returns a function that completes it. Only data that was written before
 * `beginSync` was called becomes durable.
 */
export const beginSync = (file: File): () => void => {
  const { content } = file
  const upTo = file.done + file.pending.length
  return () => {
    if (upTo < file.done) return
    file.synced = content
    file.pending = file.pending.slice(upTo - file.done)
    file.done = upTo
  }
}

/**
 * Simulates a failed sync: the system marks the pages that it could not write as clean. Readers
 * still see them, and later syncs succeed, but a power cut discards them (Rebello et al., ATC
 * 2020).
 */
export const failSync = (file: File): void => {
  file.failedRanges = [...file.failedRanges, [file.synced.length, file.content.length]]
}

/**
 * Size of the pages in which a snapshot is read. Each page costs one disk read. Real snapshots have
 * gigabytes and load slowly. Simulated snapshots have a few hundred bytes, so they need small pages
 * to load slowly, too.
 */
const PAGE_BYTES = 128
const PAGES_LIMIT = 32

/** Number of pages in which these bytes are read. */
export const pagesOf = ({ length }: Uint8Array): number =>
  Math.min(PAGES_LIMIT, 1 + Math.floor(length / PAGE_BYTES))
