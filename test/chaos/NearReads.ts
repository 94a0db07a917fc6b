/**
 * Judges the reads of near caches by their three promises. The keys are counters that only rise.
 * One observer takes all times, before a request and after its answer, so a delay can hide a
 * violation, but cannot feign one.
 */

/** An answered call. A write is an increment, and `count` is its result. */
export interface Call {
  readonly client: number
  readonly key: string
  readonly isWrite: boolean
  readonly count: number
  readonly sentAt: number
  readonly answeredAt: number
}

export interface Violation {
  readonly promise: "age" | "own writes" | "monotonic"
  readonly read: Call
  /** A call that shows a later count than the read. */
  readonly missed: Call
}

const nameOf = ({ count, key }: Call): string => `${count} ${key}`

export const violations = (calls: ReadonlyArray<Call>, maxAgeMillis: number): Array<Violation> => {
  const writes = new Map(calls.filter(({ isWrite }) => isWrite).map((each) => [nameOf(each), each]))
  const groups = <K>(by: (call: Call) => K) =>
    new Map(
      Array.from(
        new Set(calls.map(by)),
        (name) => [name, calls.filter((each) => by(each) === name)]
      )
    )
  const [ofKey, ofClient] = [groups(({ key }) => key), groups(({ client }) => client)]
  return calls.filter(({ isWrite }) => !isWrite).flatMap((read): Array<Violation> => {
    const isKnown = ({ answeredAt, client }: Call) =>
      client === read.client && answeredAt < read.sentAt
    // Whoever has seen a write, of any key, has seen a state from after that was sent.
    const seenAt = ofClient.get(read.client)!.filter(isKnown)
      .reduce((at, seen) => Math.max(at, writes.get(nameOf(seen))?.sentAt ?? at), -Infinity)
    const mustSee: ReadonlyArray<[Violation["promise"], (call: Call) => boolean]> = [
      ["age", ({ answeredAt }) => answeredAt < read.sentAt - maxAgeMillis],
      ["own writes", (call) => call.isWrite && isKnown(call)],
      ["monotonic", (call) => isKnown(call) || call.answeredAt < seenAt]
    ]
    const later = ofKey.get(read.key)!.filter(({ count }) => count > read.count)
    for (const [promise, isDue] of mustSee) {
      const missed = later.find(isDue)
      if (missed !== undefined) return [{ promise, read, missed }]
    }
    return []
  })
}

export const describe = ({ missed, promise, read }: Violation): string =>
  `${promise}: ${read.client} read ${read.key} as ${read.count}, ` +
  `${Math.round(read.sentAt - missed.answeredAt)} ms after ${missed.client} had got ${missed.count}`
