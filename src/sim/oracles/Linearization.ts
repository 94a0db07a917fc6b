/**
 * The search states of the linearizability check, whose algorithm LinearizabilitySearch.ts
 * explains. A search state (`Configuration`) says which operations have taken effect. `Tree` finds
 * the operations that may take effect next.
 */

/** The state of a key. States are compared by `===`, so they must not be objects. */
export type State = string | number | null

/** A call of a client, and what it returned. Times are numbers in any unit. */
export interface Operation<Request, Answer> {
  readonly id: number
  readonly client: number
  readonly request: Request
  readonly calledAt: number
  /**
   * Undefined if the operation never returned. It may then take effect at any time after its call,
   * or never.
   */
  readonly returnedAt: number | undefined
  /** Defined only if the operation returned. */
  readonly answer: Answer | undefined
}

/**
 * The sequential specification of a key: what each request does and answers if requests are
 * executed one after another.
 */
export interface Specification<Request, Answer> {
  readonly initial: State
  /** The key of a request. Operations on different keys must be independent. */
  readonly keyOf: (request: Request) => string
  /**
   * The state after the request. Undefined if the request cannot have this `answer` in this state.
   * If `answer` is undefined, every answer is accepted.
   */
  readonly step: (state: State, request: Request, answer: Answer | undefined) => State | undefined
  /** Whether the request leaves the state unchanged whenever it returns `answer`. */
  readonly changesNothing: (request: Request, answer: Answer | undefined) => boolean
}

/** The operations on one key for which an order is searched. */
export interface Problem<Request, Answer> {
  /**
   * Operations whose answers the order must explain. An operation in this list that never returned
   * may take effect or not.
   */
  readonly certain: ReadonlyArray<Operation<Request, Answer>>
  /**
   * Operations whose answers are ignored. Each may have taken effect between its call and its
   * return, or not at all.
   */
  readonly possible: ReadonlyArray<Operation<Request, Answer>>
}

/**
 * A search state: the set of operations that have taken effect, and the resulting state of the key.
 */
export interface Configuration {
  /**
   * `Tree.#certain` lists the operations that must take effect, in call order. `last` is the
   * highest position in that list whose operation has taken effect; -1 if there is none.
   */
  readonly last: number
  /**
   * Operations before `last` that must take effect, but have not done so yet. Holds their positions
   * in ascending order.
   */
  readonly waiting: ReadonlyArray<number>
  /** The ascending positions of the optional operations (`Tree.#possible`) that took effect. */
  readonly used: ReadonlyArray<number>
  readonly state: State
  /**
   * The time of the latest call among the operations that have taken effect. An operation that
   * returned before this time can no longer take effect.
   */
  readonly latestCall: number
  /**
   * The state of the key before the last step, if that step was an operation that need not take
   * effect. Otherwise undefined.
   */
  readonly without: State | undefined
}

/** A search state, and the candidates for the next step that have not been tried. */
export interface Frame extends Configuration {
  /**
   * The number of the next operation to try, among those that must take effect. They are numbered
   * from 0: first the operations in `waiting`, then those after `last`.
   */
  candidate: number
  /** The exclusive end of the numbers that `candidate` can have. */
  readonly end: number
  /**
   * The positions of the optional operations (`Tree.#possible`) that are left to try. Undefined
   * until all operations that must take effect have been tried.
   */
  possible: Array<number> | undefined
}

/** Finds the search states that may follow a search state. */
export class Tree<Request, Answer> {
  readonly #specification: Specification<Request, Answer>
  /** The operations that must take effect, in the order of their calls. All of them returned. */
  readonly #certain: ReadonlyArray<Operation<Request, Answer>>
  /**
   * The optional operations, which need not take effect: first those that never returned, then
   * those that did. Each group is in the order of its calls.
   */
  readonly #possible: ReadonlyArray<Operation<Request, Answer>>
  /** The number of operations in `#possible` that never returned. */
  readonly #open: number
  /**
   * By position in `#possible`: the latest time at which an operation up to and including this
   * position returned. Operations that never returned do not count.
   */
  readonly #lastReturn: Float64Array
  /** By position in `#certain`: the earliest return of the operations from this position on. */
  readonly #firstReturn: Float64Array
  /** Short ids for the states of the key, which may be long strings. */
  readonly #states = new Map<State, number>()

  constructor(
    { certain, possible }: Problem<Request, Answer>,
    specification: Specification<Request, Answer>
  ) {
    this.#specification = specification
    this.#certain = certain.filter(({ returnedAt }) => returnedAt !== undefined).sort(byCall)
    const others = [...certain.filter(({ returnedAt }) => returnedAt === undefined), ...possible]
      .filter(({ request }) => !specification.changesNothing(request, undefined))
      .map((each) => ({ ...each, answer: undefined }))
      .sort(byCall)
    const open = others.filter(({ returnedAt }) => returnedAt === undefined)
    this.#possible = [...open, ...others.filter(({ returnedAt }) => returnedAt !== undefined)]
    this.#open = open.length
    const count = this.#certain.length
    this.#firstReturn = new Float64Array(count + 1).fill(Number.POSITIVE_INFINITY)
    for (let at = count - 1; at >= 0; at--) {
      this.#firstReturn[at] = Math.min(this.#firstReturn[at + 1]!, returnOf(this.#certain[at]!))
    }
    this.#lastReturn = new Float64Array(this.#possible.length)
    for (let at = this.#open, last = Number.NEGATIVE_INFINITY; at < this.#possible.length; at++) {
      this.#lastReturn[at] = last = Math.max(last, returnOf(this.#possible[at]!))
    }
  }

  root(): Frame {
    return this.frame({
      last: -1,
      waiting: [],
      used: [],
      state: this.#specification.initial,
      latestCall: Number.NEGATIVE_INFINITY,
      without: undefined
    })
  }

  isComplete({ last, waiting }: Configuration): boolean {
    return last === this.#certain.length - 1 && waiting.length === 0
  }

  /**
   * The name of a search state. Two names are equal exactly if the same operations have taken
   * effect and the key is in the same state.
   */
  name({ last, state, used, waiting }: Configuration): string {
    const id = this.#states.getOrInsert(state, this.#states.size)
    return `${last};${waiting.join()};${used.join()};${id}`
  }

  /**
   * Finds the operations that may take effect next. An operation must wait for all those that
   * returned before it was called.
   */
  frame(configuration: Configuration): Frame {
    const { last, state, waiting } = configuration
    const deadline = this.#deadline(configuration)
    let position = last + 1
    while (position < this.#certain.length && this.#certain[position]!.calledAt <= deadline) {
      position++
    }
    const end = waiting.length + position - last - 1
    // If a candidate changes nothing, and its answer is right in the current state, try only this
    // candidate: nothing is gained if it takes effect later.
    for (let candidate = 0; candidate < end; candidate++) {
      const { answer, request } = this.#certain[positionOf(configuration, candidate)]!
      if (!this.#specification.changesNothing(request, answer)) continue
      if (this.#specification.step(state, request, answer) === undefined) continue
      return frameOf(configuration, candidate, candidate + 1, [])
    }
    return frameOf(configuration, 0, end, undefined)
  }

  /**
   * Returns the search state after the next candidate whose answer can be right. Undefined if there
   * is no such candidate left.
   */
  next(frame: Frame): Configuration | undefined {
    while (frame.candidate < frame.end) {
      const next = this.#certainly(frame, positionOf(frame, frame.candidate++))
      if (next !== undefined) return next
    }
    frame.possible ??= this.#possibleAfter(frame)
    while (frame.possible.length > 0) {
      const next = this.#possibly(frame, frame.possible.pop()!)
      if (next !== undefined) return next
    }
    return undefined
  }

  /** The positions in `#possible` of the operations that could take effect next. */
  #possibleAfter(configuration: Configuration): Array<number> {
    const { latestCall, used } = configuration
    const deadline = this.#deadline(configuration)
    const isCalled = (position: number): boolean => this.#possible[position]!.calledAt <= deadline
    const isUnused = (position: number): boolean => !used.includes(position)
    const found: Array<number> = []
    for (let at = 0; at < this.#open && isCalled(at); at++) if (isUnused(at)) found.push(at)
    const start = firstNotBelow(this.#lastReturn, latestCall, this.#open)
    for (let at = start; at < this.#possible.length && isCalled(at); at++) {
      if (returnOf(this.#possible[at]!) >= latestCall && isUnused(at)) found.push(at)
    }
    return found
  }

  #deadline({ last, waiting }: Configuration): number {
    let deadline = this.#firstReturn[last + 1]!
    for (const position of waiting) {
      deadline = Math.min(deadline, returnOf(this.#certain[position]!))
    }
    return deadline
  }

  #certainly(frame: Configuration, position: number): Configuration | undefined {
    const { last, used, waiting } = frame
    const operation = this.#certain[position]!
    const state = this.#step(frame, operation)
    if (state === undefined) return undefined
    const latestCall = Math.max(frame.latestCall, operation.calledAt)
    if (position < last) {
      const others = waiting.filter((each) => each !== position)
      return { last, waiting: others, used, state, latestCall, without: undefined }
    }
    const passed = Array.from({ length: position - last - 1 }, (_, at) => last + 1 + at)
    return {
      last: position,
      waiting: passed.length === 0 ? waiting : [...waiting, ...passed],
      used,
      state,
      latestCall,
      without: undefined
    }
  }

  #possibly(frame: Configuration, position: number): Configuration | undefined {
    const { last, used, waiting } = frame
    const operation = this.#possible[position]!
    const state = this.#step(frame, operation)
    if (state === undefined || state === frame.state) return undefined
    return {
      last,
      waiting,
      used: [...used, position].sort((one, other) => one - other),
      state,
      latestCall: Math.max(frame.latestCall, operation.calledAt),
      without: frame.state
    }
  }

  /**
   * The state of the key after the operation; undefined if the answer is wrong. Also undefined if
   * the previous step was optional and needless: skipping that step gives the same state.
   */
  #step(
    { state, without }: Configuration,
    { answer, request }: Operation<Request, Answer>
  ): State | undefined {
    const after = this.#specification.step(state, request, answer)
    if (after === undefined || without === undefined) return after
    return this.#specification.step(without, request, answer) === after ? undefined : after
  }
}

/**
 * Copies the properties one by one, because a search creates millions of frames, and an object
 * spread takes several times as long.
 */
const frameOf = (
  { last, latestCall, state, used, waiting, without }: Configuration,
  candidate: number,
  end: number,
  possible: Array<number> | undefined
): Frame => ({
  last,
  waiting,
  used,
  state,
  latestCall,
  without,
  candidate,
  end,
  possible
})

const positionOf = ({ last, waiting }: Configuration, candidate: number): number =>
  candidate < waiting.length ? waiting[candidate]! : last + 1 + candidate - waiting.length

/**
 * The position of the first value from `start` on that is not below `bound`, or the length if there
 * is none. The values must be ascending from `start` on.
 */
const firstNotBelow = (ascending: Float64Array, bound: number, start: number): number => {
  let [from, to] = [start, ascending.length]
  while (from < to) {
    const middle = (from + to) >> 1
    if (ascending[middle]! < bound) from = middle + 1
    else to = middle
  }
  return from
}

const byCall = <Request, Answer>(
  one: Operation<Request, Answer>,
  other: Operation<Request, Answer>
): number => one.calledAt - other.calledAt || one.id - other.id

const returnOf = <Request, Answer>({ returnedAt }: Operation<Request, Answer>): number =>
  returnedAt ?? Number.POSITIVE_INFINITY
