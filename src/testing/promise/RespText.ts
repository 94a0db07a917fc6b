/** Shows the beginning of what passes over a Redis connection, for the description of a failure. */

/** Maximum number of bytes that are looked at. */
const HEAD_BYTES = 8_192

/** Maximum number of words that are shown, and their maximum length. */
const WORDS_LIMIT = 24
const WORD_CHARACTERS = 40

/** What a Redis client sends by itself. A crash after it would show nothing. */
export const GREETING = /^\*\d+\r\n\$\d+\r\n(auth|client|hello|info|ping|select)\r\n/i

/** Whether a write has no command of the application. A client may send both kinds at once. */
export const isOnlyGreeting = (text: string): boolean =>
  text.slice(0, HEAD_BYTES).split(/(?=\*\d+\r\n)/).every((command) => GREETING.test(command))

const printable = (text: string): string => text.replace(/\s+/g, " ").replace(/[^ -~]/g, "·")

/** The name of a script. */
const SHA1 = /^[\da-f]{40}$/
const SHA1_CHARACTERS = 7

const quoted = (text: string): string => {
  if (SHA1.test(text)) return `${text.slice(0, SHA1_CHARACTERS)}...`
  const head = printable(text.slice(0, WORD_CHARACTERS))
  if (text.length > WORD_CHARACTERS) return `"${head}..."`
  return head === "" || head.includes(" ") ? `"${head}"` : head
}

/** The scalar values of RESP2 or RESP3. `arrayOf` stands for the beginning of an array. */
const wordsOf = (all: string, arrayOf: (length: number) => string): string => {
  const text = all.slice(0, HEAD_BYTES)
  const words: Array<string> = []
  for (let at = 0; at < text.length && words.length < WORDS_LIMIT;) {
    const found = text.indexOf("\r\n", at)
    const end = found === -1 ? text.length : found
    const [type, line] = [text[at]!, text.slice(at + 1, end)]
    const length = Number(line)
    at = end + 2
    if (type === "_" || ("$*".includes(type) && length < 0)) words.push("(nil)")
    else if ("*%~>".includes(type)) words.push(arrayOf(length))
    else if ("$=".includes(type) && length >= 0) {
      words.push(quoted(text.slice(at, at + length)))
      at += length + 2
    } else words.push(printable(line.slice(0, 2 * WORD_CHARACTERS)))
  }
  return words.filter((word) => word !== "").join(" ")
}

export const ofCommands = (text: string): string =>
  wordsOf(text, () => ";").replace(/^; /, "").replaceAll(" ; ", "; ")

export const ofReplies = (text: string): string =>
  wordsOf(text, (length) => length === 0 ? "(empty)" : "")

/** A string stands for a key that has no bytes: it is "nil", or the type of the key. */
export const ofValues = (values: ReadonlyArray<Uint8Array | string>): string =>
  values.slice(0, WORDS_LIMIT).map((it) =>
    typeof it === "string"
      ? `(${it})`
      : quoted(String.fromCharCode(...it.subarray(0, WORD_CHARACTERS + 1)))
  ).join(" ")
