/**
 * Converts schemas of other libraries (https://standardschema.dev) to schemas of Effect, so that
 * the collections and channels of the embedded API work with them.
 */
import { ParseResult, Schema } from "effect"
import type { SchemaAST } from "effect"
import type { SchemaOf } from "../cache/Collection.js"
import type { Schema as Standard } from "./Requests.js"

interface Result {
  readonly value?: unknown
  readonly issues?: ReadonlyArray<{
    readonly message: string
    readonly path?: ReadonlyArray<unknown> | undefined
  }>
}

/** The name of a field that `path` leads to, such as `address.city`. */
const nameOf = (path: ReadonlyArray<unknown>): string =>
  path.map((part) =>
    String(typeof part === "object" && part !== null && "key" in part ? part.key : part)
  ).join(".")

const describe = ({ issues = [] }: Result): string =>
  issues.map(({ message, path = [] }) =>
    path.length === 0 ? message : `${nameOf(path)}: ${message}`
  ).join("; ")

/** Returns the value that the schema makes of `data`, or what is wrong with `data`. */
const validate = <A>(schema: Standard<A>, data: unknown): { value: A } | string => {
  const result = schema["~standard"].validate(data) as Result | Promise<Result>
  if ("then" in result) {
    // Prevent an unhandled rejection: the result of this promise is not used.
    result.catch(() => {})
    return "the schema validates asynchronously, but only synchronous schemas are supported"
  }
  return result.issues === undefined ? { value: result.value as A } : describe(result)
}

/** Converts a value to JSON data. Throws if that is not possible. */
const toJson = <A>(schema: Standard<A>, value: A): unknown => {
  const encode = schema["~raftcache/encode"]
  return encode === undefined ? JSON.parse(JSON.stringify(value) ?? "null") : encode(value)
}

/** Returns the JSON data to store for `value`, or what is wrong with `value`. */
const dataOf = <A>(schema: Standard<A>, value: A): { value: unknown } | string => {
  try {
    const data = toJson(schema, value)
    const result = validate(schema, data)
    return typeof result === "string" ? result : { value: data }
  } catch (error) {
    return String(error)
  }
}

/**
 * Converts a Standard Schema to an Effect schema. Before a value is written, its JSON data are
 * validated in the same way as when they are read. So a value that JSON cannot represent is refused
 * when it is written, and not later when it is read.
 */
export const toEffect = <A>(schema: Standard<A>): SchemaOf<A> => {
  const convert = <B>(found: { value: B } | string, ast: SchemaAST.AST, given: unknown) =>
    typeof found === "string"
      ? ParseResult.fail(new ParseResult.Type(ast, given, found))
      : ParseResult.succeed(found.value)
  return Schema.transformOrFail(Schema.Unknown, Schema.Any as Schema.Schema<A>, {
    strict: true,
    decode: (data, _, ast) => convert(validate(schema, data), ast, data),
    encode: (value, _, ast) => convert(dataOf(schema, value), ast, value)
  })
}
