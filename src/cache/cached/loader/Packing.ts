/** Turns the result of a load into what its flight serves and stores. */
import { Cause, Result } from "effect"
import type { Packed } from "../../../contract/Envelope.ts"
import { TAGS_LIMIT } from "../../../contract/LeaseCommand.ts"
import * as TagKeys from "../../../contract/TagKeys.ts"
import type { Flight } from "./CallerQueues.ts"
import { report } from "./CallerQueues.ts"
import { attempt, copyOf } from "./Copies.ts"
import type { Inheritance } from "./Inheritance.ts"
import type { Definition } from "./Ports.ts"
import { Doubtful } from "./Ports.ts"

const OR_INHERIT = "or pass inherit: false and invalidate the value yourself"

const WILDCARD = "its load has read more cached values than a value can follow one by one, or " +
  "one whose tags are unknown. So invalidations of other values outdate it, too. Read fewer " +
  `values in one load, ${OR_INHERIT}`

const REFRESHES = "its load has called refresh, which outdates each value that reads the " +
  `refreshed one. Call get in the load, ${OR_INHERIT}`

const NO_ROOM = `its ${TAGS_LIMIT} tags leave no room for those of the cached values that its ` +
  `load has read. Give it fewer tags, ${OR_INHERIT}`

export class Packing {
  readonly #definition: Definition
  #hasReportedWildcard = false

  constructor(definition: Definition) {
    this.#definition = definition
  }

  /** Gives the flight its value. Returns whether that can be stored. */
  take(flight: Flight, result: unknown, hasImplicitTags: boolean): boolean {
    const { copy, hasTags, pack } = this.#definition
    const value = result instanceof Doubtful ? undefined : result
    const made = flight.owner.call.enter(() =>
      Result.flatMap(
        attempt(() => flight.packed = pack(value, flight.id)),
        (packed) => copyOf(this.#definition, packed)
      )
    )
    const { inheritance, packed, state } = flight
    flight.copy = Result.getOrElse(made, () => () => copy(value))
    // The tags of a value that cannot be packed are not known.
    flight.tags = packed === undefined && hasTags ? [TagKeys.ANY] : packed?.tags
    if (Result.isFailure(made)) return this.#refuse(flight, made.failure)
    if (result instanceof Doubtful) return this.#refuse(flight, result)
    if (packed!.freshMillis === 0) return false
    return inheritance?.isEmpty !== false || typeof state.claim !== "number" ||
      this.#inherit(flight, packed!, inheritance, hasImplicitTags)
  }

  #inherit(flight: Flight, own: Packed, from: Inheritance, hasImplicitTags: boolean): boolean {
    if (!hasImplicitTags) {
      flight.packed = { ...own, tags: from.explicitTagsOf(own.tags) }
      return true
    }
    if (from.hasRefreshed) return this.#refuse(flight, new Error(REFRESHES))
    const tags = from.tagsOf(this.#definition.prefix, own.tags)
    if (tags.length > TAGS_LIMIT) return this.#refuse(flight, new Error(NO_ROOM))
    if (!this.#hasReportedWildcard && tags.some(TagKeys.isWildcard)) {
      this.#hasReportedWildcard = true
      report(flight, "Wildcard", Cause.fail(new Error(WILDCARD)))
    }
    flight.packed = { ...own, tags }
    return true
  }

  #refuse(flight: Flight, error: unknown): false {
    report(flight, "NotStored", Cause.fail(error))
    return false
  }
}
