/**
 * Rewrites the syntax of modules, so that a file can run as a function. Every line keeps its
 * number, and nothing is renamed. ModuleSyntax.ts has the declarations of ES modules.
 */
import type * as Ast from "acorn"
import { parse } from "acorn"
import { ancestor } from "acorn-walk"
import type { Edit } from "./Source.ts"

/** What stands for `import` as a function, for `import.meta`, and for a `Function` that imports. */
export const [IMPORT, META, FUNCTION] = ["$_load", "$importMeta", "$Importer"]

/** A module calls this with the getters of its exports, and gets the namespaces that it imports. */
export const LINK = "$_link"

const IMPORT_CALL = /(?<![\w$.])import(?=\s*\()/g

export const OPTIONS = { ecmaVersion: "latest", ranges: true } as const

/** Finds what can stand anywhere in a file. */
export const scan = (code: string, program: Ast.Program) => {
  const found = { edits: [] as Array<Edit>, shorthands: new Set<Ast.Node>(), awaits: false }
  const replace = (start: number, end: number, text: string): void =>
    void found.edits.push({ start, end, text })
  const awaited = (ancestors: ReadonlyArray<Ast.Node>): void => {
    found.awaits ||= !ancestors.some(({ type }) => type.includes("Function"))
  }
  // Code that is compiled to CommonJS hides its `import()` from the compiler in a string.
  const called = ({ callee, end }: Ast.CallExpression | Ast.NewExpression): void => {
    const last = callee.type === "SequenceExpression" ? callee.expressions.at(-1)! : callee
    if (last.type !== "Identifier" || !/^(eval|Function)$/.test(last.name)) return
    const calls = [...code.slice(callee.end, end).matchAll(IMPORT_CALL)]
    // Only a direct `eval` sees the variables of the file.
    if (calls.length > 0) {
      replace(callee.start, callee.end, last.name === "eval" ? "eval" : FUNCTION)
    }
    for (const { index } of calls) replaceImport(callee.end + index)
  }
  const replaceImport = (at: number): void => replace(at, at + "import".length, IMPORT)
  ancestor(program, {
    ImportExpression: ({ start }) => replaceImport(start),
    MetaProperty: ({ end, meta, start }) => meta.name === "import" && replace(start, end, META),
    Property: ({ shorthand, value }) => shorthand && found.shorthands.add(value),
    AwaitExpression: (_, __, ancestors) => awaited(ancestors),
    ForOfStatement: (node, _, ancestors) => node.await && awaited(ancestors),
    VariableDeclaration: ({ kind }, _, ancestors) => kind === "await using" && awaited(ancestors),
    CallExpression: called,
    NewExpression: called
  })
  return found
}

export const ofCommonJs = (code: string): Array<Edit> =>
  scan(code, parse(code, { ...OPTIONS, sourceType: "commonjs" })).edits
