/**
 * Checks the options of an adapter, for callers without types. A mistake gives a warning instead of
 * an error, because the layers of adapters cannot fail.
 */
import { Effect, Either, Predicate } from "effect"
import type { Duration } from "effect"
import * as Arguments from "../../cache/Arguments.js"

type Options<Name extends string> =
  & { readonly prefix: string }
  & { readonly [_ in Name]?: Duration.DurationInput | undefined }

/**
 * Returns the options of the layer `layer` without those that are unknown or invalid. `durations`
 * are the names of its options besides `prefix`.
 */
export const check = <Name extends string = never>(
  layer: string,
  given: Options<NoInfer<Name>>,
  ...durations: ReadonlyArray<Name>
): Effect.Effect<Options<Name>> =>
  Effect.gen(function*() {
    const warn = (message: string) => Effect.logWarning(`${layer}: ${message}`)
    const prefix = String(given?.prefix)
    if (typeof given?.prefix !== "string") {
      yield* warn(
        `the option prefix is not a string, so the keys begin with "${prefix}". ` +
          `Write ${layer}({ prefix: "name:" })`
      )
    }
    const known: ReadonlyArray<string> = ["prefix", ...durations]
    for (const name of Predicate.isRecord(given) ? Object.keys(given) : []) {
      if (known.includes(name)) continue
      yield* warn(`the option ${name} is unknown and ignored. The options are ${known.join(", ")}`)
    }
    const checked: Record<string, unknown> = { prefix }
    for (const name of durations) {
      const duration = given?.[name]
      if (duration === undefined) continue
      const millis = Arguments.ttlMillis(duration)
      if (Either.isRight(millis)) checked[name] = millis.right
      else yield* warn(`${name} is not a duration such as "1 hour", so its default is used`)
    }
    return checked as Options<Name>
  })
