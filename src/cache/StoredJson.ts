/**
 * Converts values of a schema to JSON that reads back as what was written. A schema alone does not
 * ensure that: JSON has no `Infinity` and no `Map`, and a schema may change a value at each
 * reading. So a value is read back before it is stored, and is refused if it has not survived.
 *
 * A schema may normalize a value once, for example trim a text or fill in a default. The normalized
 * value is then stored, so that all readers get the same, even if the default is a random id.
 */
import { Effect, Equal, ParseResult, Predicate, Result, Schema, type Utils } from "effect"
import { isDeepStrictEqual } from "node:util"
import * as Arguments from "./Arguments.js"
import type { Invalid } from "./CacheError.js"
import { typeOf } from "./CallOptions.js"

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
    return Equal.isEqual(written) ? false : json
  }
  const hasFields = Array.isArray(written) || typeOf(written) === "Object"
  return hasFields ? written : isDeepStrictEqual(written, read)
}

/**
 * Describes a part of `data` that JSON cannot represent, and that the schema has not restored in
 * `readData`. All other differences are the schema's normalization.
 */
const lossOf = (data: unknown, readData: unknown): string | undefined => {
  // The loop also visits the parts that it adds, so no depth of nesting overflows the stack.
  const parts = isJsonScalar(data) ? [] : [{ path: "", written: data, read: readData }]
  for (const { path, read, written } of parts) {
    const fields = survival(written, read)
    if (fields === false) return describe(path, written)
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

const describe = (path: string, written: unknown): string =>
  `${path === "" ? "the value" : `the field ${path.slice(1)}`} is ${Arguments.show(written)}, ` +
  "which would not be read back from JSON as it is. Convert it to JSON data, or use a schema " +
  "that restores it"

const UNSTABLE = "the schema changes the value again at each reading, so the value would not be " +
  "read as it was written. Transform it before the write, and use a schema that only validates it"

const stringify = (data: unknown): Result.Result<string, Invalid> => {
  try {
    return Result.succeed(JSON.stringify(data) ?? "null")
  } catch (error) {
    return Arguments.invalid(`the value cannot be converted to JSON: ${String(error)}`)
  }
}

/** The two directions of a schema: between values and the data that become JSON. */
interface Directions<A, R> {
  readonly encode: (value: A) => Effect.Effect<unknown, Invalid, R>
  /** `why` replaces the message of the schema. */
  readonly decode: (data: unknown, why?: string) => Effect.Effect<A, Invalid, R>
}

function* roundTrip<A, R>({ decode, encode }: Directions<A, R>, value: A) {
  if (Predicate.isPromiseLike(value)) {
    return yield* Arguments.invalid("the value is a promise. Wait for its result, and pass that")
  }
  const data = yield* encode(value)
  const text = yield* stringify(data)
  const read = yield* decode(JSON.parse(text))
  const readData = yield* encode(read)
  const loss = lossOf(data, readData)
  if (loss !== undefined) return yield* Arguments.invalid(loss)
  const normalized = yield* stringify(readData)
  if (normalized === text) return { text, value: read }
  const again = yield* decode(JSON.parse(normalized), UNSTABLE)
  // The values are compared as well as the texts, because a schema that encrypts never repeats one.
  const isStable = isDeepStrictEqual(read, again) ||
    (yield* stringify(yield* encode(again))) === normalized
  return isStable ? { text: normalized, value: again } : yield* Arguments.invalid(UNSTABLE)
}

/** The message of a schema may repeat the whole value for each member of a union. */
export const SHOWN_LENGTH = 1_000

/** What is wrong with which field, without the tree of the schema's transformations. */
export const issuesOf = (error: Schema.SchemaError): string =>
  ParseResult.ArrayFormatter.formatErrorSync(error)
    .map(({ message, path }) =>
      path.length === 0 ? message : `${path.map(String).join(".")}: ${message}`
    )
    .join("; ")
    .slice(0, SHOWN_LENGTH)

const refuse = (why?: string) => (error: Schema.SchemaError) =>
  Arguments.invalid(why ?? issuesOf(error))

export const encode = <A, I, R>(
  schema: Schema.Schema<A, I, R>
): (value: A) => Effect.Effect<Stored<A>, Invalid, R> => {
  const [to, from] = [Schema.encodeEffect(schema), Schema.decodeUnknownEffect(schema)]
  const directions: Directions<A, R> = {
    encode: (value) => Effect.catch(to(value), refuse()),
    decode: (data, why) => Effect.catch(from(data), refuse(why))
  }
  return (value) => Effect.gen(() => roundTrip(directions, value))
}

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

/** Like `encode`, for a synchronous schema. */
export const encodeEither = <A, I>(
  schema: Schema.Schema<A, I>
): (value: A) => Result.Result<Stored<A>, Invalid> => {
  const [to, from] = [Schema.encodeResult(schema), Schema.decodeUnknownResult(schema)]
  const directions: Directions<A, never> = {
    encode: (value) => Result.orElse(to(value), refuse()),
    decode: (data, why) => Result.orElse(from(data), refuse(why))
  }
  // With these directions, each effect that `roundTrip` yields is an `Either`.
  type Steps = Generator<Utils.YieldWrap<Result.Result<unknown, Invalid>>, Stored<A>, never>
  const checked = (value: A) => Result.gen(() => roundTrip(directions, value) as Steps)
  if (schema.ast !== Schema.Unknown.ast) return checked
  // This schema changes nothing, so plain data need not be read back. `stringify` refuses cycles.
  return (value) =>
    Result.flatMap(
      stringify(value),
      (text) => isPlain(value) ? Result.succeed(new Unparsed<A>(text)) : checked(value)
    )
}
