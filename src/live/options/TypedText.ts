/**
 * Values as people type them, and as files of variables deliver them: with quotes, line breaks or
 * comments that no shell has removed, and with passwords where none belongs.
 */

const QUOTED = /^(["'`])(.*)\1$|^[\u2018\u201c](.*)[\u2019\u201d]$/s

const COMMENT = /\s#.*$/s

/** Only a long name in capitals counts within a value, which may be a random password. */
const VARIABLE = new RegExp(
  [
    /\$\{[A-Z][A-Z\d_]{3,}\}|\$\([A-Z][A-Z\d_]{3,}\)/,
    /^\$([A-Z_][A-Z\d_]*|[a-z]+_[a-z_]+|password|secret|\{.*\}|\(.*\))$/,
    /^(\{\{.*\}\}|%[A-Z_]+%)$/
  ].map(({ source }) => source).join("|")
)

/** Unlike a password, the name of a folder has no random characters. */
const VARIABLE_IN_NAME = /\$[a-z_{(]|\{\{.*\}\}|%[a-z_]+%|^(undefined|null)$/i

const UNREPLACED = "names a variable that nothing has replaced"

/** What is probably not meant as it stands, and how to say so without quoting the value. */
const DOUBTS: ReadonlyArray<readonly [pattern: RegExp, doubt: string]> = [
  [/[\r\n]$/, "ends with a line break"],
  [/^\s|\s$/, "begins or ends with a space"],
  [QUOTED, "has quotes around it"],
  [COMMENT, "ends with what looks like a comment"],
  [VARIABLE, UNREPLACED],
  [/^\$[A-Z_]+\//, UNREPLACED],
  [/^~(\/|$)/, "begins with ~, which only a shell replaces"]
]

export const doubtAbout = (text: string): string | undefined =>
  DOUBTS.find(([pattern]) => pattern.test(text))?.[1]

export const doubtAboutName = (name: string): string | undefined =>
  doubtAbout(name) ?? (VARIABLE_IN_NAME.test(name) ? UNREPLACED : undefined)

/** The value without the spaces and quotes around it, and without a comment. */
export const clean = (text: string): string =>
  text.replace(COMMENT, "").trim().replace(QUOTED, "$2$3")

/** Texts that stand where a secret was meant to be. */
const PLACEHOLDERS: ReadonlyArray<readonly [pattern: RegExp, mistake: string]> = [
  [/^(#\s.*|#*)$/s, "has only spaces, quotes or a comment"],
  [VARIABLE, UNREPLACED],
  [
    /^(undefined|null|None|<no value>|\[object \w+\])$/,
    "is what a program prints for a missing value"
  ],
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
