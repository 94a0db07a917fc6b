/** The requests for one lease (Leases.ts): its holders, and the waiting requests in log order. */

/** A process that holds leases or waits for them. */
export interface LeaseProcess {
  readonly id: number
  readonly node: string
  /** Index of the log entry by which the process last renewed its leases. */
  renewal: number
  /** The requests of the process, by their numbers. */
  readonly requests: Map<number, LeaseRequest>
  /** For each TTL, the number of requests with this TTL. */
  readonly ttls: Map<number, number>
}

export class LeaseRequest {
  readonly name: string
  readonly process: LeaseProcess
  readonly number: number
  readonly ttlMillis: number
  readonly permits: number
  /** The fencing token; 0 while the request waits. */
  token = 0
  /** Whether it holds the lease without using a permit. */
  isYielded = false
  /** The log's time at the grant, or at the snapshot that it came from. No entry may use it. */
  grantedAtMillis = 0
  /** The requests before and after this one in the queue, while it waits. */
  before: LeaseRequest | undefined
  after: LeaseRequest | undefined

  constructor(
    name: string,
    process: LeaseProcess,
    number: number,
    ttlMillis: number,
    permits: number
  ) {
    this.name = name
    this.process = process
    this.number = number
    this.ttlMillis = ttlMillis
    this.permits = permits
  }
}

/** Keeps waiting requests in a linked list, so that any of them can be removed quickly. */
export class LeaseQueue {
  /** The requests that hold the lease, by their tokens, in the order in which they got it. */
  readonly holders = new Map<number, LeaseRequest>()
  waitingCount = 0
  #first: LeaseRequest | undefined
  #last: LeaseRequest | undefined
  #usedPermits = 0

  get isEmpty(): boolean {
    return this.holders.size === 0 && this.#first === undefined
  }

  /** Whether a new request would be granted at once. */
  isFree(permits: number): boolean {
    return this.#first === undefined && this.#usedPermits < permits
  }

  /** The first waiting request, if the lease can be granted to it; otherwise undefined. */
  get next(): LeaseRequest | undefined {
    const first = this.#first
    return first !== undefined && this.#usedPermits < first.permits ? first : undefined
  }

  *waiting(): Generator<LeaseRequest, undefined> {
    for (let each = this.#first; each !== undefined; each = each.after) yield each
  }

  append(request: LeaseRequest): void {
    this.waitingCount++
    request.before = this.#last
    if (this.#last === undefined) this.#first = request
    else this.#last.after = request
    this.#last = request
  }

  /** Removes a request, whether it waits or holds the lease. */
  remove(request: LeaseRequest): void {
    if (request.token > 0) {
      this.holders.delete(request.token)
      if (!request.isYielded) this.#usedPermits--
      return
    }
    this.waitingCount--
    const { after, before } = request
    if (before === undefined) this.#first = after
    else before.after = after
    if (after === undefined) this.#last = before
    else after.before = before
    request.before = request.after = undefined
  }

  grant(request: LeaseRequest, token: number): void {
    this.remove(request)
    request.token = token
    this.holders.set(token, request)
    this.#usedPermits++
  }

  yield(holder: LeaseRequest): void {
    if (!holder.isYielded) this.#usedPermits--
    holder.isYielded = true
  }
}
