/**
 * Values as people type them, and as files of variables deliver them: with quotes, line breaks or
 * comments that no shell has removed, and with passwords where none belongs.
 */

const QUOTED = /^(["'`])(.*)\1$|^[\u2018\u201c](.*)[\u2019\u201d]$/s

const COMMENT = /\s#.*$/s

/** Forms that may be a part of a random password count only as a whole value or a first folder. */
const VARIABLE = /\$\{\w+\}|\$\(\w+\)|^(\$([A-Z_]+|\w+_\w+|\{.*\}|\(.*\))|\{\{.*\}\})(\/|$)/

const UNREPLACED = "names a variable that nothing has replaced"

/** What is probably not meant as it stands, and how to say so without quoting the value. */
const DOUBTS: ReadonlyArray<readonly [pattern: RegExp, doubt: string]> = [
  [/[\r\n]$/, "ends with a line break"],
  [/^\s|\s$/, "begins or ends with a space"],
  [QUOTED, "has quotes around it"],
  [COMMENT, "ends with what looks like a comment"],
  [VARIABLE, UNREPLACED],
  [/^~(\/|$)/, "begins with ~, which only a shell replaces"]
]

export const doubtAbout = (text: string): string | undefined =>
  DOUBTS.find(([pattern]) => pattern.test(text))?.[1]

/** The value without the spaces and quotes around it, and without a comment. */
export const clean = (text: string): string =>
  text.replace(COMMENT, "").trim().replace(QUOTED, "$2$3")

/** Texts that stand where a secret was meant to be. */
const PLACEHOLDERS: ReadonlyArray<readonly [pattern: RegExp, mistake: string]> = [
  [/^(#\s.*|#*)$/s, "has only spaces, quotes or a comment"],
  [VARIABLE, UNREPLACED],
  [/^(undefined|null)$/, "is what a program prints for a missing value"],
  [/^-----BEGIN [A-Z ]+-----$/, "is the first line of a key or a certificate"]
]

/** Says why a node must not be protected by this password or secret. Never quotes it. */
export const placeholderIn = (secret: string): string | undefined => {
  const [, mistake] = PLACEHOLDERS.find(([pattern]) => pattern.test(clean(secret))) ?? []
  return mistake && `the value ${mistake}, so others could guess it. Use a random value, such as ` +
      `one from "openssl rand -hex 32"`
}

/** What precedes a login within a word, such as `"n1=redis://`. */
const BEFORE_LOGIN = /^[^:]*:\/\/|^["'(]*/

const concealLogin = (word: string): string => {
  const [before] = BEFORE_LOGIN.exec(word)!
  const login = word.slice(before.length, Math.max(0, word.lastIndexOf("@")))
  const isSecret = login.includes(":") && login.toLowerCase() !== "user:password"
  return isSecret ? `${before}***${word.slice(before.length + login.length)}` : word
}

/** Hides the passwords of URLs and of connection strings in a message that quotes its input. */
export const conceal = (message: string): string =>
  message.replace(/\S+/g, concealLogin).replace(/(password|pwd|pass)=[^\s"]+/gi, "$1=***")
