/**
 * An ES module becomes the body of a generator, which pauses between linking and running. An
 * imported name becomes a function that reads the export, which keeps the binding live. Each use
 * calls that function as the tag of an empty template. Unlike a call with parentheses, that also
 * fits after `new`, and unlike a property, it gives an imported function no `this`.
 */
import type * as Ast from "acorn"
import { parse, tokenizer } from "acorn"
import { analyze } from "eslint-scope"
import type { Edit } from "./Source.ts"
import { LINK, OPTIONS, scan } from "./Syntax.ts"

const [FROM, DEFAULT] = ["$_from", "$_default"]

/**
 * An enum of constants, as esbuild prints it. TypeScript inlines these, so a cycle can use them.
 */
const ENUM =
  /^var (\S+) = .{4}__PURE__.{4}(.*\{(?:\n {2}\S+\[.*;)*\n {2}return \S+\n\}\)\(\1 \|\| \{\}\));$/

const ASSIGNS = /^(module\W+)?exports\b/

const SCOPES = { ecmaVersion: 2026, sourceType: "module", ignoreEval: true } as const

export interface Import {
  readonly id: string
  /** As in `with { type: "json" }`. */
  readonly type: string | undefined
  readonly names: Array<string>
  /** The names that the code uses as values. In TypeScript, the other names may be types. */
  readonly values: Array<string>
  /** As in `export * from`. */
  readonly isStar: boolean
}

/** Where a re-exported name comes from: the index of an import, and the name in that module. */
export type Origin = readonly [at: number, name: string]

/** The names that a module exports, without those of `export *`. */
export type Exports = ReadonlyMap<string, Origin | undefined>

const insertion = (at: number, text: string): Edit => ({ start: at, end: at, text })

const nameOf = (node: Ast.Identifier | Ast.Literal): string =>
  node.type === "Identifier" ? node.name : String(node.value)

/** Where the first token of this kind ends within the node. */
const endOfToken = (code: string, { end, start }: Ast.Node, label: string): number => {
  const tokens = tokenizer(code.slice(start, end), OPTIONS)
  let token = tokens.getToken()
  while (token.type.label !== label) token = tokens.getToken()
  return start + token.end
}

/** In a cycle, a hoisted function may need the helpers of esbuild before its module has run. */
const endOfHelpers = (code: string, { body }: Ast.Program): number =>
  body[body.findIndex(({ start }) => !code.startsWith("var __", start)) - 1]?.end ?? 0

const exportedBy = (node: Ast.Program["body"][number]): ReadonlyArray<Ast.Node> => {
  if (node.type === "ExportDefaultDeclaration") return [node.declaration]
  return node.type === "ExportNamedDeclaration" ? node.specifiers.map(({ local }) => local) : []
}

export class ModuleSyntax {
  readonly edits: Array<Edit>
  readonly imports: Array<Import> = []
  /** Undefined if the module may also set `module.exports`, as `export =` of TypeScript does. */
  readonly exports: Exports | undefined
  readonly awaits: boolean
  /** Opens the generator, in one line. */
  head: string
  readonly #code: string
  readonly #scopes: ReturnType<typeof analyze>
  readonly #shorthands: ReadonlySet<Ast.Node>
  /** The expression for each name. */
  readonly #exported = new Map<string, string>()
  readonly #imported = new Map<string, string>()
  /** By the expression that reads the import. */
  readonly #origins = new Map<string, Origin>()
  /** The identifiers that are only exported, as in `export { a }` and `export default a`. */
  readonly #passed: ReadonlySet<Ast.Node>

  constructor(code: string, isOfEsbuild: boolean) {
    const program = parse(code, { ...OPTIONS, sourceType: "module" })
    const { awaits, edits, shorthands } = scan(code, program)
    this.edits = edits
    this.awaits = awaits
    this.head = `${awaits ? "async " : ""}function*(){"use strict";`
    this.#code = code
    this.#scopes = analyze(program as never, SCOPES)
    this.#shorthands = shorthands
    this.#passed = new Set(program.body.flatMap(exportedBy))
    for (const node of program.body) {
      if (node.type === "ImportDeclaration") this.#addImport(node)
      else if (node.type === "ExportNamedDeclaration") this.#addExports(node)
      else if (node.type === "ExportAllDeclaration") {
        const valueOf = this.#request(node, !node.exported)
        if (node.exported) this.#exported.set(nameOf(node.exported), valueOf())
      }
    }
    // The last edit of a default export must follow the edit of an imported name that ends at the
    // same place.
    for (const node of program.body) {
      if (node.type === "ExportDefaultDeclaration") this.#addDefault(node)
    }
    const exports = new Map<string, Origin | undefined>()
    const mayAssign = this.#scopes.globalScope!.through
      .some(({ identifier }) => ASSIGNS.test(code.slice(identifier.range![0])))
    this.exports = mayAssign ? undefined : exports
    const getters = [...this.#exported.keys()].sort().map((name) => {
      const local = this.#exported.get(name)!
      const value = this.#imported.get(local) ?? local
      exports.set(name, this.#origins.get(value))
      const body = `return ${value}`
      // In a cycle, TypeScript that is compiled to CommonJS reads `undefined`, and does not throw.
      return `get ${JSON.stringify(name)}(){${isOfEsbuild ? `try{${body}}catch{}` : body}}`
    })
    this.head += `const ${FROM}=${LINK}({__proto__:null,${getters}});`
    edits.unshift(insertion(isOfEsbuild ? endOfHelpers(code, program) : 0, "yield;"))
  }

  /** The semicolon ends the statement before it. */
  #remove(start: number, end: number): void {
    this.edits.push({
      start,
      end,
      text: `;${this.#code.slice(start + 1, end).replaceAll(/./g, " ")}`
    })
  }

  /** Returns a function that gives the expression for an export, or for the namespace. */
  #request(
    node: Ast.ImportDeclaration | Ast.ExportAllDeclaration | Ast.ExportNamedDeclaration,
    isStar = false
  ): (name?: string) => string {
    const type = node.attributes.find(({ key }) => nameOf(key) === "type")?.value
    const [names, at] = [[] as Array<string>, this.imports.length]
    const id = nameOf(node.source!)
    this.imports.push({ id, type: type && nameOf(type), names, values: [], isStar })
    this.#remove(node.start, node.end)
    return (name) => {
      if (name === undefined) return `${FROM}[${at}]`
      const value = `${FROM}[${at}][${JSON.stringify(name)}]`
      names.push(name)
      this.#origins.set(value, [at, name])
      return value
    }
  }

  #addImport(node: Ast.ImportDeclaration): void {
    const valueOf = this.#request(node)
    for (const each of node.specifiers) {
      const { name } = each.local
      const value = each.type === "ImportNamespaceSpecifier"
        ? valueOf()
        : valueOf("imported" in each ? nameOf(each.imported) : "default")
      this.#imported.set(name, value)
      this.head += `const ${name}=()=>${value};`
      const { references } = this.#scopes.getDeclaredVariables(each as never)[0]!
      const origin = this.#origins.get(value)
      if (origin && references.some(({ identifier }) => !this.#passed.has(identifier as never))) {
        this.imports[origin[0]]!.values.push(origin[1])
      }
      for (const use of references) {
        const at = use.identifier as Ast.Identifier
        if (use.isWrite()) continue
        this.edits.push(insertion(at.end, (this.#shorthands.has(at) ? `:${name}` : "") + "``"))
      }
    }
  }

  #addExports(node: Ast.ExportNamedDeclaration): void {
    const { declaration, end, source, specifiers, start } = node
    if (!source) this.#remove(start, declaration?.start ?? end)
    const valueOf = source ? this.#request(node) : String
    for (const each of specifiers) {
      this.#exported.set(nameOf(each.exported), valueOf(nameOf(each.local)))
    }
    if (!declaration) return
    const [, constant, members] = ENUM.exec(this.#code.slice(declaration.start, end)) ?? []
    if (constant !== undefined) {
      return void this.#exported.set(constant, `${constant}??=${members!.replaceAll("\n", "")}`)
    }
    for (const { name, scope } of this.#scopes.getDeclaredVariables(declaration as never)) {
      if (scope.type === "module") this.#exported.set(name, name)
    }
  }

  /** A function stays hoisted, and what has no name gets the name `default`. */
  #addDefault(node: Ast.ExportDefaultDeclaration): void {
    const { declaration: value, end, start } = node
    const isDeclared = value.type === "FunctionDeclaration" || value.type === "ClassDeclaration"
    const name = isDeclared ? value.id?.name : undefined
    const afterKeywords = endOfToken(this.#code, node, "default")
    this.#remove(start, afterKeywords)
    this.#exported.set("default", name ?? DEFAULT)
    if (name !== undefined) return
    const origin = value.type === "Identifier" && this.#origins.get(this.#imported.get(value.name)!)
    if (origin) this.#origins.set(DEFAULT, origin)
    if (value.type === "FunctionDeclaration") {
      this.edits.push(insertion(endOfToken(this.#code, node, "(") - 1, ` ${DEFAULT}`))
      this.head += `({}).constructor.defineProperty(${DEFAULT},"name",{value:"default"});`
    } else {
      this.edits.push(insertion(afterKeywords, `const{default:${DEFAULT}}={default:`))
      this.edits.push(insertion(this.#code[end - 1] === ";" ? end - 1 : end, "};"))
    }
  }
}
