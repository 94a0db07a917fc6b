/**
 * Converts schemas of other libraries (https://standardschema.dev) to schemas of Effect, so that
 * the collections and channels of the embedded API work with them.
 */
import { ParseResult, Schema, type SchemaAST } from "effect"
import type { SchemaOf } from "../cache/Collection.js"
import { UNCHECKED } from "./Json.js"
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

/** Runs a function of the schema. What it throws becomes an issue of the value. */
const attempt =
  <A, B>(convert: (given: A) => { value: B } | string) =>
  (given: A, _: unknown, ast: SchemaAST.AST) => {
    const refuse = (why: string) => ParseResult.fail(new ParseResult.Type(ast, given, why))
    try {
      const found = convert(given)
      return typeof found === "string" ? refuse(found) : ParseResult.succeed(found.value)
    } catch (error) {
      return refuse(Array.isArray(Object(error).issues) ? describe(error as Result) : String(error))
    }
  }

/**
 * Converts a Standard Schema to an Effect schema. A Standard Schema only decodes, so a value is
 * validated when it is read back before the write (cache/StoredJson.ts).
 */
export const toEffect = <A>(schema: Standard<A>): SchemaOf<A> =>
  schema?.["~standard"] === UNCHECKED && schema["~raftcache/encode"] === undefined ?
    Schema.Unknown as SchemaOf<A> :
    Schema.transformOrFail(Schema.Unknown, Schema.Any as Schema.Schema<A>, {
      strict: true,
      decode: attempt((data) => validate(schema, data)),
      encode: attempt((value: A) => {
        const encode = schema["~raftcache/encode"]
        return { value: encode === undefined ? value : encode(value) }
      })
    })
