/** Decodes a text file. A password must not depend on a guess, so only UTF-8 is accepted. */

/** UTF-16 without a byte-order mark is often valid UTF-8, but then has these characters. */
const CONTROL = /(?![\t-\r])\p{Cc}/u

const NOT_UTF8 = "it is not text in UTF-8, or has control characters. Save it as UTF-8, and not " +
  "as UTF-16, which Windows calls Unicode, or in a binary format"

/** Drops a byte-order mark. Throws for any other encoding. */
export const decode = (bytes: Uint8Array): string => {
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes)
    if (!CONTROL.test(text)) return text
  } catch (cause) {
    throw new Error(NOT_UTF8, { cause })
  }
  throw new Error(NOT_UTF8)
}
