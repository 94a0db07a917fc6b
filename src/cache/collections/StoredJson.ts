/**
 * Converts values of a schema to JSON that reads back as what was written. A schema alone does not
 * ensure that: JSON has no `Infinity` and no `Map`, and a schema may change a value at each
 * reading. So a value is read back before it is stored, and is refused if it has not survived.
 *
 * A schema may normalize a value once, for example trim a text or fill in a default. The normalized
 * value is then stored, so that all readers get the same, even if the default is a random id.
 */
import { Effect, Equal, Predicate, Result } from "effect"
import { isDeepStrictEqual } from "node:util"
import * as OlderEffect from "../../api/OlderEffect.ts"
import { Invalid } from "../CacheError.ts"
import * as Arguments from "../requests/Arguments.ts"
import { typeOf } from "../requests/CallOptions.ts"

/**
 * The two directions of a schema of any library: between values and the data that become JSON. A
 * failure says what is wrong.
 */
export interface Schema<A> {
  readonly encode: (value: A) => Result.Result<unknown, string>
  readonly decode: (data: unknown) => Result.Result<A, string>
}

export interface EffectfulSchema<A, R> {
  readonly encode: (value: A) => Effect.Effect<unknown, string, R>
  readonly decode: (data: unknown) => Effect.Effect<A, string, R>
}

export interface Stored<A> {
  readonly text: string
  /** What readers of `text` get. */
  readonly value: A
}

const isJsonScalar = (given: unknown): boolean =>
  typeof given === "string" || typeof given === "boolean" || given === null ||
  Number.isFinite(given)

/**
 * Whether `written`, which is not a scalar of JSON, has survived as `read`. If that depends on its
 * fields, returns the object that has them.
 */
const survival = (written: unknown, read: unknown): boolean | object => {
  if (typeof written === "number") return Object.is(written, read)
  if (typeof written !== "object" || written === null) return typeof read === typeof written
  if ("toJSON" in written && typeof written.toJSON === "function" && !ArrayBuffer.isView(written)) {
    const json: unknown = written.toJSON()
    if (!Predicate.isObjectKeyword(json)) return json !== null && Predicate.isObjectKeyword(read)
    if (Predicate.hasProperty(read, "toJSON")) return true
    // The `toJSON` of Effect's data types, such as `HashMap`, only describes them.
    return Equal.isEqual(written) || OlderEffect.hasType(written, "Equal") ? false : json
  }
  const hasFields = Array.isArray(written) || typeOf(written) === "Object"
  return hasFields ? written : isDeepStrictEqual(written, read)
}

/**
 * Describes a part of `data` that JSON cannot represent, and that the schema has not restored in
 * `readData`. All other differences are the schema's normalization.
 */
const lossOf = (
  data: unknown,
  readData: unknown,
  judge: typeof survival = survival
): string | undefined => {
  // The loop also visits the parts that it adds, so no depth of nesting overflows the stack.
  const parts = isJsonScalar(data) ? [] : [{ path: "", written: data, read: readData }]
  for (const { path, read, written } of parts) {
    const fields = judge(written, read)
    if (fields === false) return describeLoss(path, written)
    if (fields === true || !Predicate.isObjectKeyword(read)) continue
    const isList = Array.isArray(fields)
    for (const name of isList ? fields.keys() : Object.keys(fields)) {
      const before: unknown = Reflect.get(fields, name)
      const after: unknown = Reflect.get(read, name)
      // An undefined field counts as absent, and a schema may drop fields that it does not know.
      if (isJsonScalar(before) || after === undefined || (before === undefined && !isList)) continue
      parts.push({ path: `${path}.${name}`, written: before, read: after })
    }
  }
  return undefined
}

const describeLoss = (path: string, written: unknown): string =>
  `${path === "" ? "the value" : `the field ${path.slice(1)}`} is ${Arguments.show(written)}, ` +
  "which would not be read back from JSON as it is. Convert it to JSON data, or use a schema " +
  "that restores it"

const UNSTABLE = "the schema changes the value again at each reading, so the value would not be " +
  "read as it was written. Transform it before the write, and use a schema that only validates it"

const stringify = (data: unknown): Result.Result<string, Invalid> => {
  try {
    return Result.succeed(JSON.stringify(data) ?? "null")
  } catch (error) {
    // The text would be longer than the longest string of JavaScript.
    if (/Invalid string length/.test(String(error))) return Result.fail(Arguments.requestTooLarge())
    return Arguments.invalid(`the value cannot be converted to JSON: ${String(error)}`)
  }
}

export const parse = (text: string): Result.Result<unknown, string> =>
  Result.try({ try: (): unknown => JSON.parse(text), catch: String })

/** The message of a schema may repeat the whole value for each member of a union. */
export const SHOWN_LENGTH = 1_000

/** As https://standardschema.dev defines it. */
export interface Issue {
  readonly message: string
  readonly path?: ReadonlyArray<unknown> | undefined
}

/** The name of a field that `path` leads to, such as `address.city`. */
const nameOf = (path: ReadonlyArray<unknown>): string =>
  path.map((part) => String(Predicate.hasProperty(part, "key") ? part.key : part)).join(".")

/** What is wrong with which field. */
export const describe = (issues: ReadonlyArray<Issue>): string =>
  issues.map(({ message, path = [] }) =>
    path.length === 0 ? message : `${nameOf(path)}: ${message}`
  )
    .join("; ")
    .slice(0, SHOWN_LENGTH)

const attempt =
  <A, B>(convert: (given: A) => Result.Result<B, string>) =>
  (given: A): Result.Result<B, string> => {
    try {
      return convert(given)
    } catch (error) {
      const { issues } = Object(error)
      return Result.fail(
        Array.isArray(issues) ? describe(issues) : String(error).slice(0, SHOWN_LENGTH)
      )
    }
  }

/** What a function of the schema throws becomes an issue of the value. */
export const guarded = <A>({ decode, encode }: Schema<A>): Schema<A> => ({
  encode: attempt(encode),
  decode: attempt(decode)
})

const UNCHECKED: Schema<unknown> = { encode: Result.succeed, decode: Result.succeed }

/** The schema that takes any data as they are. */
export const unchecked = <A>(): Schema<A> => UNCHECKED as Schema<A>

export const effectful = <A>({ decode, encode }: Schema<A>): EffectfulSchema<A, never> => ({
  encode: (value) => Effect.fromResult(encode(value)),
  decode: (data) => Effect.fromResult(decode(data))
})

const refusal = (message: string): Effect.Effect<never, Invalid> =>
  Effect.fail(new Invalid({ message }))

/** `why` replaces the message of the schema. */
const orRefuse = <A, R>(self: Effect.Effect<A, string, R>, why?: string) =>
  Effect.mapErrorEager(self, (message) => new Invalid({ message: why ?? message }))

/** Runs at once, and returns an `Exit` if the functions of the schema do. */
export const encodeEffect = Effect.fnUntracedEager(
  function*<A, R>(
    { decode, encode }: EffectfulSchema<A, R>,
    value: A
  ): Effect.fn.Return<Stored<A>, Invalid, R> {
    if (Predicate.isPromiseLike(value)) {
      return yield* refusal("the value is a promise. Wait for its result, and pass that")
    }
    const data = yield* orRefuse(encode(value))
    const text = yield* Effect.fromResult(stringify(data))
    const read = yield* orRefuse(decode(JSON.parse(text)))
    const readData = yield* orRefuse(encode(read))
    const loss = isPlain(data) ? undefined : lossOf(data, readData)
    if (loss !== undefined) return yield* refusal(loss)
    const normalized = yield* Effect.fromResult(stringify(readData))
    if (normalized === text) return { text, value: read }
    const again = yield* orRefuse(decode(JSON.parse(normalized)), UNSTABLE)
    // Values are compared as well as texts, because a schema that encrypts never repeats a text.
    const isStable = isDeepStrictEqual(read, again) ||
      (yield* Effect.fromResult(stringify(yield* orRefuse(encode(again))))) === normalized
    return isStable ? { text: normalized, value: again } : yield* refusal(UNSTABLE)
  }
)

/** Whether JSON brings the data back as it is. False for all that needs a closer look. */
const isPlain = (data: unknown): boolean => {
  const parts = [data]
  while (parts.length > 0) {
    const part = parts.pop()
    if (isJsonScalar(part)) continue
    if (typeof part !== "object" || "toJSON" in part!) return false
    if (Array.isArray(part)) {
      for (let at = 0; at < part.length; at++) parts.push(part[at])
    } else if (Object.getPrototypeOf(part) === Object.prototype && typeOf(part) === "Object") {
      for (const field of Object.values(part!)) parts.push(field ?? null)
    } else return false
  }
  return true
}

/** Few writers need the value back. */
class Unparsed<A> implements Stored<A> {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
  get value(): A {
    return JSON.parse(this.text)
  }
}

/** Like `encodeEffect`, for a synchronous schema. */
export const encoderOf = <A>(
  schema: Schema<A>
): (value: A) => Result.Result<Stored<A>, Invalid> => {
  const directions = effectful(schema)
  const outcomes = { onFailure: Result.fail<Invalid>, onSuccess: Result.succeed<Stored<A>> }
  const checked = (value: A): Result.Result<Stored<A>, Invalid> =>
    Effect.runSync(Effect.matchEager(encodeEffect(directions, value), outcomes))
  if (schema !== UNCHECKED) return checked
  // This schema changes nothing, so plain data need not be read back. `stringify` refuses cycles.
  return (value) =>
    Result.flatMap(
      stringify(value),
      (text) => isPlain(value) ? Result.succeed(new Unparsed<A>(text)) : checked(value)
    )
}

/** Like `survival`, but compares only types. Values that `encode` gets may contain cycles. */
const typeSurvival = (seen: Set<unknown>): typeof survival => (written, read) => {
  if (typeOf(written) !== typeOf(read)) return false
  const hasFields = Array.isArray(written) || Object(written).constructor === Object
  if (!hasFields || seen.has(written)) return true
  seen.add(written)
  return Object(written)
}

/**
 * Like `encoderOf`, with an encoder of the application. Nothing ensures that the schema reverses
 * it, so a value is also refused if a part would be read back as another type.
 */
export const encoderWith = <A>(
  { decode }: Schema<A>,
  encode: (value: A) => unknown
): (value: A) => Result.Result<Stored<A>, Invalid> => {
  const encoder = encoderOf(
    guarded({ decode, encode: (value: A) => Result.succeed(encode(value)) })
  )
  return (value) =>
    Result.flatMap(encoder(value), (stored) => {
      const loss = lossOf(value, stored.value, typeSurvival(new Set()))
      return loss === undefined ? Result.succeed(stored) : Arguments.invalid(loss)
    })
}

export const decoderOf = <A>({ decode }: Schema<A>) => (text: string): Result.Result<A, string> =>
  Result.flatMap(parse(text), decode)
