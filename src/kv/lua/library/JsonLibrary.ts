/** `cjson`. A change of its settings lasts for one run, where in Redis it lasts until a restart. */
import type { Context } from "../Context.ts"
import { ArgumentError } from "../Errors.ts"
import type { Arguments, Body } from "../Native.ts"
import { library, Native } from "../Native.ts"
import { Table } from "../Table.ts"
import type { Value } from "../Value.ts"
import { INT_MAX, terminated } from "./C.ts"
import { decode } from "./JsonDecoder.ts"
import { encode } from "./JsonEncoder.ts"
import type { Switch } from "./JsonSettings.ts"
import { JsonSettings, NULL } from "./JsonSettings.ts"

/** An estimate of the memory of the functions that `cjson.new` makes. */
const INSTANCE_BYTES = 2_048

/** Maximum bytes of an unknown word that an error shows. */
const SHOWN_BYTES = 100

/** Changes a setting unless the argument is nil, and returns the setting. */
type Setter = (settings: JsonSettings, args: Arguments, position: number) => Value

type NameOf<A> = { [K in keyof JsonSettings]: JsonSettings[K] extends A ? K : never }[
  keyof JsonSettings
]

const integer =
  (name: NameOf<number>, min: number, max = INT_MAX): Setter => (settings, args, position) => {
    const value = args.int(position, settings[name])
    if (value < min || value > max) {
      // Redis names the first argument, whichever is wrong.
      throw new ArgumentError(1, `expected integer between ${min} and ${max}`)
    }
    return settings[name] = value
  }

const choice = (name: NameOf<Switch>, allowsNull = false): Setter => (settings, args, position) => {
  const value = args.at(position)
  if (value === undefined) return settings[name]
  if (typeof value === "boolean") return settings[name] = value
  const word = terminated(args.string(position).slice(0, SHOWN_BYTES))
  if (word === "on" || word === "off") return settings[name] = word === "on"
  if (word === "null" && allowsNull) return settings[name] = word
  throw new ArgumentError(position, `invalid option '${word}'`)
}

const onlyOne = (args: Arguments): Arguments => {
  if (args.count !== 1) throw new ArgumentError(1, "expected 1 argument")
  return args
}

const functions = (settingsOf: (context: Context) => JsonSettings): Record<string, Body> => {
  const setting = (...setters: ReadonlyArray<Setter>): Body => (args, context) => {
    if (args.count > setters.length) {
      throw new ArgumentError(setters.length + 1, "found too many arguments")
    }
    return setters.map((set, at) => set(settingsOf(context), args, at + 1))
  }
  return {
    encode: (args, context) => encode(onlyOne(args).at(1), settingsOf(context), context.meter),
    decode: (args, context) => decode(onlyOne(args).string(1), settingsOf(context), context.meter),
    encode_sparse_array: setting(
      choice("convertsSparse"),
      integer("sparseRatio", 0),
      integer("sparseSafe", 0)
    ),
    encode_max_depth: setting(integer("encodeDepth", 1)),
    decode_max_depth: setting(integer("decodeDepth", 1)),
    encode_number_precision: setting(integer("precision", 1, 14)),
    encode_keep_buffer: setting(choice("keepsBuffer")),
    encode_invalid_numbers: setting(choice("encodesInvalid", true)),
    decode_invalid_numbers: setting(choice("decodesInvalid")),
    new: (_, { meter }) => {
      meter.allocate(INSTANCE_BYTES)
      const settings = new JsonSettings()
      const instance = Table.of(meter, CONSTANTS)
      for (const [name, body] of Object.entries(functions(() => settings))) {
        instance.set(name, new Native(body))
      }
      return instance
    }
  }
}

const CONSTANTS = { null: NULL, _NAME: "cjson", _VERSION: "2.1.0" }

const defaults = (): JsonSettings => new JsonSettings()

export const cjson: Table = library({
  ...functions((context) => context.state(defaults)),
  ...CONSTANTS
})
