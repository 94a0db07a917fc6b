/**
 * Runs the checks of passwords one at a time, because scrypt runs in the same small thread pool as
 * writes to the log. Identical attempts share a check, and user names take turns, so one
 * application with a wrong password delays another by one check. This queue does not know which
 * names exist, so its timing cannot reveal that.
 */

type Done = (isCorrect: boolean) => void

interface Attempt {
  readonly done: Done
  readonly signal: AbortSignal | undefined
}

interface Check {
  readonly run: (finish: Done) => void
  readonly attempts: Array<Attempt>
}

const hasLeft = ({ signal }: Attempt): boolean => signal?.aborted === true

export class PasswordChecks {
  /** By the digests of name and password. The first check of the first name is under way. */
  readonly #waiting = new Map<string, Map<string, Check>>()
  readonly #soon: (work: () => void) => void

  constructor(soon: (work: () => void) => void) {
    this.#soon = soon
  }

  add(name: string, password: string, attempt: Attempt, run: Check["run"]): void {
    if (this.#waiting.size === 0) this.#soon(() => this.#next())
    const checks = this.#waiting.getOrInsert(name, new Map())
    checks.getOrInsert(password, { run, attempts: [] }).attempts.push(attempt)
  }

  #next(): void {
    const [name, checks] = this.#waiting.entries().next().value!
    const [password, { attempts, run }] = checks.entries().next().value!
    const isWanted = !attempts.every(hasLeft)
    const finish: Done = (isCorrect) => {
      checks.delete(password)
      // A skipped check does not use up the turn, or such checks could pile up without limit.
      if (isWanted || checks.size === 0) this.#waiting.delete(name)
      if (checks.size > 0) this.#waiting.set(name, checks)
      if (this.#waiting.size > 0) this.#soon(() => this.#next())
      for (const attempt of attempts) attempt.done(isCorrect && !hasLeft(attempt))
    }
    if (isWanted) run(finish)
    else finish(false)
  }
}
