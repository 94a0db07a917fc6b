/**
 * Skips data in RDB that raftcache has no type for: that of modules, and the arrays of Redis 8.8.
 * Each function returns a description for the user.
 */
import { ModuleOpcode } from "./Format.ts"
import type { Input, Reading } from "./Input.ts"

const NAME_CHARACTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/** The id of a module's type is a name of nine characters of six bits, and then a version. */
export function* readModuleName(input: Input): Reading<string> {
  const id = yield* input.unsigned()
  let name = ""
  for (let shift = 58n; shift >= 10n; shift -= 6n) {
    name += NAME_CHARACTERS[Number(id >> shift & 63n)]
  }
  return name
}

function* skipData(input: Input): Reading<void> {
  for (;;) {
    const opcode = yield* input.length()
    if (opcode === ModuleOpcode.END) return
    if (opcode <= ModuleOpcode.UNSIGNED) yield* input.length()
    else if (opcode === ModuleOpcode.FLOAT) yield* input.skip(4)
    else if (opcode === ModuleOpcode.DOUBLE) yield* input.skip(8)
    else if (opcode === ModuleOpcode.STRING) yield* input.string()
    else input.fail(`the data of a module has the unknown opcode ${opcode}`)
    if (input.spend(0)) yield
  }
}

export function* skipModule(input: Input): Reading<string> {
  const name = yield* readModuleName(input)
  yield* skipData(input)
  return `data of the module type ${name}`
}

/** Each kind of metadata of a key begins with four bytes that identify it. */
export function* skipKeyMetadata(input: Input): Reading<string> {
  yield* input.repeat(function*() {
    yield* input.skip(4)
    yield* skipData(input)
  })
  return "metadata that modules have attached"
}

/** What precedes a value in an array. */
const Tag = { STRING: 0, INTEGER: 1, DOUBLE: 2, SHORT_STRING: 3 } as const

export function* skipArray(input: Input): Reading<string> {
  const count = yield* input.length()
  const hasInsertIndex = (yield* input.length()) === 1
  if (hasInsertIndex) yield* input.length()
  for (let done = 0; done < count; done++) {
    // The index.
    yield* input.length()
    const tag = yield* input.length()
    if (tag === Tag.STRING || tag === Tag.SHORT_STRING) yield* input.string()
    else if (tag === Tag.INTEGER || tag === Tag.DOUBLE) yield* input.skip(8)
    else input.fail(`an element of an array has the unknown tag ${tag}`)
    if (input.spend(0)) yield
  }
  return "an array"
}
