/** The payload of FUNCTION DUMP and RESTORE: the texts of libraries, as records of RDB. */
import type { StepsTo } from "../../base/Steps.ts"
import * as Steps from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import * as Footer from "../rdb/Footer.ts"
import { Opcode, Version } from "../rdb/Format.ts"
import { Input, RdbError } from "../rdb/Input.ts"
import { Output } from "../rdb/Output.ts"
import type { Library } from "../store/LibraryTable.ts"
import { FULL, LIMIT_BYTES, OVERHEAD_BYTES } from "../store/LibraryTable.ts"

export function* write(libraries: ReadonlyArray<Library>): StepsTo<Uint8Array> {
  const output = new Output()
  yield* Steps.over([libraries], ({ text }) => {
    output.byte(Opcode.FUNCTION_2)
    output.string(text)
    return text.length
  })
  return yield* Footer.add(output, Version.REDIS_7_0)
}

/** Returns the texts, or the error to reply. */
export function* read(payload: Uint8Array): StepsTo<Words | string> {
  if (!(yield* Footer.isValid(payload))) return Footer.INVALID
  const body = payload.subarray(0, -Footer.BYTES)
  const input = new Input(body.length)
  input.feed(body)
  const texts: Array<Uint8Array> = []
  let bytes = 0
  try {
    while (input.offset < body.length) {
      if ((yield* input.byte()) !== Opcode.FUNCTION_2) return "ERR given type is not a function"
      const text = yield* input.string()
      bytes += OVERHEAD_BYTES + text.length
      if (input.refusal !== undefined || bytes > LIMIT_BYTES) return FULL
      texts.push(text)
      if (input.spend(text.length)) yield
    }
    return texts
  } catch (error) {
    if (error instanceof RdbError) return `ERR Failed loading library payload ${error.message}`
    throw error
  }
}
