/** HTML in which text stays text: a template escapes every value, except other templates. */

export class Html {
  readonly source: string

  /** `source` is trusted. */
  constructor(source: string) {
    this.source = source
  }
}

type Part = string | number | Html | ReadonlyArray<Html>

const sourceOf = (part: Part): string => {
  if (typeof part !== "object") {
    return String(part).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
  }
  return part instanceof Html ? part.source : part.map(sourceOf).join("")
}

/** Attributes that contain a value must be in quotes. */
export const html = (strings: TemplateStringsArray, ...parts: ReadonlyArray<Part>): Html =>
  new Html(String.raw({ raw: strings }, ...parts.map(sourceOf)))
