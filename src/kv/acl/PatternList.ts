/**
 * The key patterns or the channel patterns of a user. Operators write the patterns, but clients
 * choose the names, so the work for one name is limited: a name that takes more than
 * `Pattern.STEPS_LIMIT` comparisons counts as not matched, which denies access to it.
 */
import * as Pattern from "../../base/bytes/Pattern.ts"

/** A text without special characters and one star at its end, such as `app:*`. */
const PREFIX = /^[^*?[\\]*\*$/

const matcherOf = (source: string): Pattern.Matcher => {
  if (!PREFIX.test(source)) return new Pattern.Pattern(source)
  const prefix = source.slice(0, -1)
  return { steps: 1, isMatch: (name) => name.startsWith(prefix) }
}

export class PatternList implements Pattern.Matcher {
  steps = 0
  /** The patterns as they were written, in Latin-1. */
  readonly sources: ReadonlySet<string>
  readonly matchesAll: boolean
  readonly #matchers: ReadonlyArray<Pattern.Matcher>

  constructor(sources: Iterable<string>) {
    this.sources = new Set(sources)
    this.matchesAll = this.sources.has("*")
    this.#matchers = [...this.matchesAll ? ["*"] : this.sources].map(matcherOf)
  }

  /** Whether any of the patterns matches. */
  isMatch(name: string): boolean {
    this.steps = 0
    for (const matcher of this.#matchers) {
      const isMatch = matcher.isMatch(name)
      this.steps += matcher.steps
      if (isMatch || this.steps > Pattern.STEPS_LIMIT) return isMatch
    }
    return false
  }

  /** Whether one pattern such as `app:*` matches all names that begin with `prefix`. */
  coversPrefix(prefix: string): boolean {
    return [...this.sources].some((each) =>
      PREFIX.test(each) && prefix.startsWith(each.slice(0, -1))
    )
  }

  /** Whether the list has this very pattern, or `*`. What other patterns imply is not examined. */
  covers(source: string): boolean {
    return this.matchesAll || this.sources.has(source)
  }
}
