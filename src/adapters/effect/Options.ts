/**
 * Checks the options of an adapter, for callers without types. A mistake is a defect.
 */
import { Effect, Result } from "effect"
import * as OptionNames from "../../api/OptionNames.ts"
import type { DurationInput } from "../../cache/CacheService.ts"
import * as Arguments from "../../cache/requests/Arguments.ts"

type Options<Name extends string> =
  & { readonly prefix: string }
  & { readonly [_ in Name]?: DurationInput | undefined }

type Checked<Name extends string> = { readonly prefix: string } & { readonly [_ in Name]?: number }

/** `durations` are the names of the options of the layer `layer` besides `prefix`. */
export const check = <Name extends string = never>(
  layer: string,
  given: Options<NoInfer<Name>>,
  ...durations: ReadonlyArray<Name>
): Effect.Effect<Checked<Name>> =>
  Effect.fromResult(Result.gen(function*() {
    const mistake = OptionNames.mistakeIn(layer, given, ["prefix", ...durations])
    if (mistake !== undefined) return yield* Arguments.invalid(mistake)
    const prefix = yield* Arguments.text(`the option prefix of ${layer}`, given.prefix)
    const checked: Record<string, unknown> = { prefix }
    for (const name of durations) {
      const duration = given[name]
      if (duration !== undefined) checked[name] = yield* Arguments.millis(name, duration)
    }
    return checked as Checked<Name>
  })).pipe(Effect.orDie)
