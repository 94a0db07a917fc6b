/** What can be said about the words of a request without a store. */
import type { Words } from "./Command.ts"
import * as Key from "./Key.ts"

export const wrongArity = (name: string): string =>
  `ERR wrong number of arguments for '${name}' command`

export const fits = (arity: number, words: Words): boolean =>
  arity < 0 ? words.length >= -arity : words.length === arity

/** Whether `word` is `name`, ignoring case. `name` must be in lower case. */
export const matches = (word: Uint8Array, name: string): boolean => {
  if (word.length !== name.length) return false
  for (let at = 0; at < name.length; at++) {
    if (lower(word[at]!) !== name.charCodeAt(at)) return false
  }
  return true
}

export const lower = (byte: number): number => (byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte)

/** At most `limit` characters of an argument, made safe to quote in an error. */
export const quotable = (word: Uint8Array, limit: number): string => {
  let text = ""
  for (let at = 0; at < word.length && at < limit; at++) {
    const byte = word[at]!
    if (byte === 0) break
    text += byte === 0x0a || byte === 0x0d ? " " : String.fromCharCode(byte)
  }
  return text
}

export const keyAt = (words: Words, at: number): Key.Key => Key.fromBytes(words[at]!)

/** A hash of a command's name that ignores case. Other words may have the same hash. */
export const hashOf = (word: ArrayLike<number>): number => {
  let value = word.length
  for (let at = 0; at < word.length; at++) value = (Math.imul(value, 31) + (word[at]! | 0x20)) | 0
  return value
}

const codesOf = (name: string): ReadonlyArray<number> =>
  Array.from(name, (character) => character.charCodeAt(0))

/** Commands by the hash of their names, so that finding a command does not allocate a string. */
export const indexOf = <A extends { readonly name: string }>(
  commands: ReadonlyArray<A>
): ReadonlyMap<number, A> => new Map(commands.map((each) => [hashOf(codesOf(each.name)), each]))

const SEPARATOR = "|"

/** Returns a function that finds the command or the subcommand of a request. */
export const finderOf = <A extends { readonly name: string }>(
  commands: ReadonlyArray<A>
): (words: Words) => A | undefined => {
  const plain = indexOf(commands.filter(({ name }) => !name.includes(SEPARATOR)))
  const subcommands = commands.filter(({ name }) => name.includes(SEPARATOR))
  return (words) => {
    const command = plain.get(hashOf(words[0]!))
    if (command !== undefined) return matches(words[0]!, command.name) ? command : undefined
    return subcommands.find(({ name }) => {
      const [container, subcommand] = name.split(SEPARATOR) as [string, string]
      return words.length > 1 && matches(words[0]!, container) && matches(words[1]!, subcommand)
    })
  }
}
