/** Finds the texts in the sources that a script may see. */
import type { AnyNode } from "acorn"
import { parse } from "acorn"
import { fullAncestor } from "acorn-walk"
import { transform } from "esbuild"
import { readdirSync, readFileSync } from "node:fs"
import { join, sep } from "node:path"
import * as CommandTable from "../../../src/kv/CommandTable.ts"

const SOURCES = join(import.meta.dirname, "../../../src")

const FOLDERS = /^(base|contract|kv)\/.*\.ts$/

/** No text of these files reaches a script. */
const LOCAL_FILES = /\/(CommandText|FileReader|SignatureTable|StoreDigest|Syntax|Trial)\.ts$/

/** Stands for each computed part of a text. */
const GAP = "{}"

export interface Text {
  readonly path: string
  readonly text: string
  /** The syntax around the text, from the inside out. */
  readonly parents: ReadonlyArray<AnyNode>
}

const isSum = (node: AnyNode | undefined) =>
  node?.type === "BinaryExpression" && node.operator === "+"

/** Joins the parts of a sum, so that it does not matter where a long text is wrapped. */
const textOf = (node: AnyNode): string => {
  if (node.type === "Literal" && typeof node.value === "string") return node.value
  if (node.type === "TemplateLiteral") return node.quasis.map(({ value }) => value.cooked).join(GAP)
  return node.type === "BinaryExpression" && isSum(node)
    ? textOf(node.left) + textOf(node.right)
    : GAP
}

const textsIn = async (path: string): Promise<ReadonlyArray<Text>> => {
  const { code } = await transform(readFileSync(join(SOURCES, path), "utf8"), { loader: "ts" })
  const texts: Array<Text> = []
  fullAncestor(parse(code, { ecmaVersion: "latest", sourceType: "module" }), (node, _, trail) => {
    const text = textOf(node)
    if (text === GAP || isSum(trail.at(-2))) return
    texts.push({ path, text, parents: trail.slice(0, -1).toReversed() })
  })
  return texts
}

/** All strings and templates, once for each place. */
export const all = async (): Promise<ReadonlyArray<Text>> => {
  const paths = readdirSync(SOURCES, { recursive: true, encoding: "utf8" })
    .map((path) => path.replaceAll(sep, "/"))
    .filter((path) => FOLDERS.test(path) && !LOCAL_FILES.test(path))
  return (await Promise.all(paths.map(textsIn))).flat().filter(mayBeSeen)
}

const DESCRIPTIONS = CommandTable.all
  .flatMap((
    { access, differs, reply, summary, syntax }
  ) => [access, differs, reply, summary, syntax])
  .join("\n")

/** Whether the text describes a command, as its summary or its syntax does. */
export const isDescription = ({ parents, path, text }: Text): boolean =>
  isTableEntry(parents[0]!) ||
  (/commands\/|Commands?\.ts$/.test(path) && !parents.some(isErrorText) &&
    text.split(GAP).every((part) => DESCRIPTIONS.includes(part)))

/** An entry of a table of commands has the version that introduced the command. */
const isTableEntry = (node: AnyNode): boolean =>
  node.type === "CallExpression" && node.arguments.some((each) => /^\d\.\d\.\d$/.test(textOf(each)))

const isErrorText = (node: AnyNode): boolean => /^(ERR|NOGROUP) /.test(textOf(node))

/** Neither a regular expression nor an `Error`, which reports a defect, is ever a reply. */
const isInternal = (node: AnyNode): boolean =>
  node.type === "NewExpression" && node.callee.type === "Identifier" &&
  ["Error", "RegExp"].includes(node.callee.name)

/** A single word counts if it is put into a text, or passed to a function that makes an error. */
const makesText = (node: AnyNode): boolean => {
  if (node.type !== "CallExpression" && node.type !== "NewExpression") {
    return textOf(node).includes(" ")
  }
  const callee = node.callee.type === "MemberExpression" ? node.callee.property : node.callee
  return callee.type === "Identifier" &&
    /error|expect|fail|invalid|refus|wrong|^bad/i.test(callee.name)
}

const mayBeSeen = ({ parents, path, text }: Text): boolean => {
  if (text.trim() === "" || parents.some(isInternal)) return false
  const user = parents.find(({ type }) => !/^(Conditional|Logical)Expression$/.test(type))!
  // A list of names, on which a method such as `split` is called.
  if (user.type === "ArrayExpression" && parents[1]!.type === "MemberExpression") return false
  // Lua's errors contain many single words, such as the kind of a variable.
  const isLuaWord = path.startsWith("kv/lua/") && /^\w{3,}$/.test(text) &&
    user.type !== "BinaryExpression" && user.type !== "SwitchCase"
  return text.includes(" ") || isLuaWord || makesText(user)
}
