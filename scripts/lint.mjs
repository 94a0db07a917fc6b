/** The lint rules of this project, as a plugin that .oxlintrc.json loads. */

/** The functions of fast-check that return a promise, also for a synchronous property. */
const RUNNERS = new Set([
  "assert",
  "asyncModelRun",
  "check",
  "sample",
  "scheduledModelRun",
  "statistics"
])

/** Returns the name of the export and the expression, for each use of an imported name. */
const usesOf = (specifier, sourceCode) =>
  sourceCode.getDeclaredVariables(specifier)[0].references.map(({ identifier }) =>
    specifier.type === "ImportSpecifier"
      ? [specifier.imported.name, identifier]
      : [identifier.parent.property?.name, identifier.parent]
  )

const isAwaitedCall = (callee) =>
  callee.parent.callee === callee && callee.parent.parent.type === "AwaitExpression"

const awaitFastCheck = {
  create: (context) => ({
    ImportDeclaration: ({ source, specifiers }) => {
      if (source.value !== "fast-check") return
      for (const [name, node] of specifiers.flatMap((each) => usesOf(each, context.sourceCode))) {
        if (!RUNNERS.has(name) || isAwaitedCall(node)) continue
        const message = `\`${name}\` of fast-check returns a promise, so the test can pass ` +
          "although its property fails. Put `await` before the call."
        context.report({ node, message })
      }
    }
  })
}

export default { meta: { name: "raftcache" }, rules: { "await-fast-check": awaitFastCheck } }
