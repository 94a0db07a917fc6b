/** How the values of a loading cache become bytes: by its schema, by its codec, or by devalue. */
import * as Devalue from "devalue"
import { Either, identity } from "effect"
import type { Contents } from "../../access/loading/Envelope.js"
import type { Codec } from "../../api/Loading.js"
import * as Arguments from "../Arguments.js"
import { typeOf } from "../CallOptions.js"
import type { SchemaOf } from "../Collection.js"
import * as CollectionCodec from "../CollectionCodec.js"
import { textOf } from "../KeyRequests.js"

type Encoded = Pick<Contents, "format" | "payload">

/** Both functions may throw. */
export interface Format<A> {
  readonly encode: (value: A) => Encoded
  readonly decode: (encoded: Encoded) => A
}

const NOT_FOUND: Encoded = { format: "none", payload: new Uint8Array() }

const ofCodec = <A>(name: string, codec: Codec<A>): Format<A> => {
  const binary = `${name}/bytes`
  return {
    encode: (value) => {
      if (value === undefined) return NOT_FOUND
      const encoded = codec.encode(value)
      const payload = Arguments.orThrow(Arguments.value(encoded))
      return { format: typeof encoded === "string" ? name : binary, payload }
    },
    decode: ({ format, payload }) => {
      if (format === name) return codec.decode(textOf({ value: payload }) as never)
      // A copy, because the bytes may be the replica's own.
      if (format === binary) return codec.decode(Buffer.from(payload) as never)
      if (format === NOT_FOUND.format) return undefined as A
      throw new Error("it was stored with other options `schema` and `codec`")
    }
  }
}

/** devalue would return a `Buffer` as another class, and store all the memory behind a view. */
const reducers = {
  Bytes: (value: Uint8Array) =>
    ArrayBuffer.isView(value) && typeOf(value) === "Uint8Array" &&
    [Buffer.isBuffer(value), Buffer.from(value).toString("base64")]
}

const revivers = {
  Bytes: ([isBuffer, text]: [boolean, string]): Uint8Array =>
    isBuffer ? Buffer.from(text, "base64") : new Uint8Array(Buffer.from(text, "base64"))
}

const stringify = (value: unknown): string => {
  try {
    const text = Devalue.stringify(value, reducers)
    // UTF-8 cannot store half of a surrogate pair, but an escape of JSON can.
    return text.replace(/\p{Surrogate}/gu, (half) => JSON.stringify(half).slice(1, -1))
  } catch (cause) {
    if (!(cause instanceof Devalue.DevalueError)) throw cause
    const advice = "Load plain data, or pass a schema or a codec"
    throw new Error(`value${cause.path}: ${cause.message}. ${advice}`, { cause })
  }
}

export const of = <A>(schema: SchemaOf<A> | undefined, codec: Codec<A> | undefined): Format<A> => {
  if (codec !== undefined) return ofCodec("codec", codec)
  if (schema === undefined) {
    return ofCodec<A>("devalue", {
      encode: stringify,
      decode: (text: string) => Devalue.parse(text, revivers)
    })
  }
  const { decode, encode } = CollectionCodec.make(schema, { prefix: "" })
  return ofCodec<A>("json", {
    encode: (value) => Arguments.orThrow(encode(value)).text,
    decode: (text: string) => Either.getOrThrowWith(decode("the value", text), identity)
  })
}
