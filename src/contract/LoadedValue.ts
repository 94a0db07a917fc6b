/** The first line of a value of `cached`. Clients write it, and the store evicts by it. */

const TEXTS = ["devalue", "json", "codec"] as const
const BYTES = TEXTS.map((name) => `${name}/bytes` as const)

/** The encodings of the payload. Never remove one: values of older releases must give way, too. */
export const FORMATS = [...TEXTS, ...BYTES, "rows", "none", "shelf"] as const

export type Text = typeof TEXTS[number]
export type Format = typeof FORMATS[number]
export type Suffix = "" | `@${number}`

/**
 * What follows the name of a format in the values of this version. Releases without versions take
 * the whole for an unknown format, so they load such a value again, but still clear it.
 */
export const suffixOf = (version: number): Suffix => version === 1 ? "" : `@${version}`

export const versionOf = (format: string): number => {
  const at = format.indexOf("@")
  return at === -1 ? 1 : Number(format.slice(at + 1))
}

export type Header = [
  version: 1,
  format: string,
  staleMillis: number,
  tags: Array<string> | null,
  prefix?: string,
  token?: number
]

export const NEWLINE = 0x0a

const FORMAT = String.raw`(?:${FORMATS.join("|")})(?:@\d+)?`
const JSON_TEXT = String.raw`"(?:[^"\\\0-\x1f]|\\["\\bfnrt]|\\u[\da-f]{4})*"`

/** Matches a `Header` that has one of the formats and a prefix. It captures the prefix. */
export const LINE = new RegExp(
  String.raw`^\[1,"${FORMAT}",[\d.]+,(?:null|\[(?:".*")?\]),(${JSON_TEXT})(?:,\d+)?\]$`
)
