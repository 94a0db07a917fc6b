/** Writes one declaration of TypeDoc, or one of its members, as Markdown. */
import { makeRecursiveVisitor, ReflectionKind } from "typedoc"
import { isDerived, membersOf } from "./Model.mjs"

const LINE_COLUMNS = 100

export const code = (text) => text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``

export const paragraphs = (...parts) => parts.flat().filter(Boolean).join("\n\n")

const indented = (text) => text.replace(/\n(?=.)/g, "\n  ")

/** Pages of the manual become links. The names of source files go. */
const textOf = (parts) =>
  parts.map(({ kind, text }) =>
    kind === "code" ? text : text
      .replace(/\s\((see )?[\w/]+\.ts\)| in [\w/]+\.ts(?=\))/g, "")
      .replace(/\bdocs\/(([\w/-]+)\.md(#[\w-]+)?)/g, "[$2](../$1)")
  ).join("")

const commentOf = (reflection) => {
  const comments = [reflection, ...reflection.signatures ?? []].flatMap((it) => it.comment ?? [])
  const texts = comments.flatMap((comment) => [
    textOf(comment.summary),
    ...comment.getTags("@deprecated").map(({ content }) => `Deprecated. ${textOf(content)}`)
  ])
  return paragraphs([...new Set(texts)])
}

const typeParametersOf = ({ typeParameters = [] }) => {
  const all = typeParameters.map((it) => it.default ? `${it.name} = ${it.default}` : it.name)
  return all.length > 0 ? `<${all.join(", ")}>` : ""
}

const typed = ({ defaultValue, flags, name, type }) => {
  const mark = flags.isOptional || defaultValue !== undefined ? "?" : ""
  return `${flags.isRest ? "..." : ""}${name}${mark}: ${type}`
}

const callOf = (name, signature, columns = Infinity) => {
  const parameters = signature.parameters?.map(typed) ?? []
  const around = (list) => `${name}${typeParametersOf(signature)}(${list}): ${signature.type}`
  const line = around(parameters.join(", "))
  return line.length <= columns ? line : around(`\n  ${parameters.join(",\n  ")}\n`)
}

/**
 * TypeDoc prints the methods of an object type as `any`, which `fieldsOf` lists instead. It prints
 * the optional end of an inherited tuple as required.
 */
const corrected = (text) =>
  text.replace(/: any(?=;| })/g, "").replace("Options | undefined]", "Options?]")

/** Also of a constant or a field whose type is a function. */
const signaturesOf = (reflection) =>
  reflection.kindOf(ReflectionKind.VariableOrProperty)
    ? reflection.type.declaration?.signatures
    : reflection.signatures

/** The methods, and the fields with a comment, of the object types that a declaration spells out. */
const fieldsOf = ({ parameters = [], signatures = [], type }) => {
  const fields = []
  const visitor = makeRecursiveVisitor({
    reflection: ({ declaration }) =>
      fields.push(...membersOf(declaration).filter((it) => it.signatures || commentOf(it)))
  })
  type?.visit(visitor)
  return [...fields, ...[...signatures, ...parameters].flatMap(fieldsOf)]
}

/** In the APIs for Effect, an operation without arguments is a field. */
export const isMethod = (member) =>
  signaturesOf(member) !== undefined || member.type?.name === "Effect"

/** `owner` is the anchor of the declaration or of the member to which this member belongs. */
export const anchorOfMember = (owner, { name }) => `${owner}-${name.toLowerCase()}`

const memberOf = (owner) => (member) => {
  const isConstructor = member.kindOf(ReflectionKind.Constructor)
  const name = isConstructor ? `new ${member.parent.name}` : member.name
  const nameIn = (signature) =>
    !isConstructor && signature.kindOf(ReflectionKind.ConstructorSignature)
      ? `${name}: new `
      : name + (member.flags.isOptional ? "?" : "")
  const type = member.type ?? member.getSignature?.type
  const forms = signaturesOf(member)?.map((each) => callOf(nameIn(each), each)) ??
    [typed({ flags: member.flags, name, type })]
  const head = [corrected(forms.map(code).join(" or ")), commentOf(member)].filter(Boolean)
  const anchor = anchorOfMember(owner, member)
  const line = `- ${isMethod(member) ? `<a id="${anchor}"></a>` : ""}${head.join(" – ")}`
  return indented([line, ...fieldsOf(member).map(memberOf(anchor))].join("\n"))
}

const casesOf = ({ elementSummaries = [], types }) =>
  types.flatMap((type, at) => [
    ...textOf(elementSummaries[at] ?? []).match(/.+/g)?.map((line) => `  // ${line}`) ?? [],
    `  | ${type.stringify("unionElement")}`
  ])

const formsOf = (reflection) => {
  const { name, type } = reflection
  const signatures = signaturesOf(reflection)
  const head = name + typeParametersOf(reflection)
  if (signatures !== undefined) return signatures.map((each) => callOf(name, each, LINE_COLUMNS))
  if (reflection.kindOf(ReflectionKind.Variable)) return [`const ${name}: ${type}`]
  if (type === undefined) return head === name ? [] : [`interface ${head}`]
  const line = `type ${head} = ${type}`
  const isList = type.type === "union" && (line.length > LINE_COLUMNS || type.elementSummaries)
  return isList ? [`type ${head} =`, ...casesOf(type)] : [line]
}

/** The types from other packages that it extends, whose members are not listed. */
const basesOf = ({ extendedTypes = [] }) =>
  extendedTypes.filter(({ name }) => /^(Async\w+|Error|EventEmitter)$/.test(name))

/** Describes the declaration of an item, with these of its members. */
export const describe = ({ anchor, reflection }, members) => {
  const forms = isDerived(reflection) ? [] : formsOf(reflection)
  const bases = basesOf(reflection).map(({ name }) => code(name))
  return paragraphs(
    forms.length > 0 && ["```ts", ...forms, "```"].join("\n"),
    commentOf(reflection),
    bases.length > 0 && `It extends ${bases.join(" and ")}.`,
    [...fieldsOf(reflection), ...members].map(memberOf(anchor)).join("\n")
  )
}
