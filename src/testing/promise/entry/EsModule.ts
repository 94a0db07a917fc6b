/** Links and evaluates the ES modules of a process, in the order that the language prescribes. */
import { isTyped } from "./Esbuild.ts"
import type { Exports, Import, Origin } from "./ModuleSyntax.ts"

export type Namespace = Record<string, unknown>

/** An ES module, or another kind of module as an ES module sees it. */
export interface Imported {
  readonly namespace: Namespace
  /** May be called again. Returns a promise while the module waits. `above` are its importers. */
  readonly evaluate: (above: Array<EsModule>) => Promise<unknown> | undefined
}

export interface Dependencies {
  readonly path: string
  readonly imports: ReadonlyArray<Import>
  readonly exports: Exports | undefined
  readonly awaits: boolean
  /** Calls the generator that ModuleSyntax.ts has made. */
  readonly start: (link: (own: Namespace) => Array<Namespace>) => Generator | AsyncGenerator
  readonly find: (request: Import) => Imported
  readonly evaluated: (namespace: Namespace) => void
}

/** Gives `to` a live view of those of the names that it lacks. */
export const forward = (to: Namespace, from: Namespace, names = Object.keys(from)): Namespace => {
  for (const name of names) {
    if (Object.hasOwn(to, name)) continue
    Object.defineProperty(to, name, { configurable: true, enumerable: true, get: () => from[name] })
  }
  return to
}

export class EsModule implements Imported {
  namespace: Namespace = {}
  readonly #deps: Dependencies
  readonly #body: Generator | AsyncGenerator
  /** The module's code reads its imports from this list. */
  readonly #namespaces: Array<Namespace> = []
  #dependencies: ReadonlyArray<Imported> = []
  #isLinked = false
  #state: { readonly waiting?: Promise<unknown>; readonly failure?: [unknown] } | undefined
  /** A member of the same cycle whose evaluation began earlier. */
  #root: EsModule | undefined

  /** If it has a top-level `await`, it reaches its pause only in the next microtask. */
  constructor(deps: Dependencies) {
    this.#deps = deps
    this.#body = deps.start((own) => (this.namespace = own, this.#namespaces))
    void this.#body.next()
    Object.defineProperty(this.namespace, Symbol.toStringTag, { value: "Module" })
  }

  /** Finds all that it imports, directly or not. Returns whether any of that awaits. */
  link(): boolean {
    const graph = new Set<EsModule>([this])
    for (const each of graph) {
      if (!each.#isLinked) each.#dependencies = each.#deps.imports.map(each.#deps.find)
      for (const next of each.#dependencies) if (next instanceof EsModule) graph.add(next)
    }
    const fresh = [...graph].filter((each) => !each.#isLinked)
    for (const each of fresh) each.#addStars()
    for (const each of fresh) each.#checkNames()
    for (const each of fresh) {
      each.#namespaces.push(...each.#dependencies.map(({ namespace }) => namespace))
      each.#isLinked = true
    }
    return [...graph].some((each) => each.#deps.awaits)
  }

  evaluate(above: Array<EsModule>): Promise<unknown> | undefined {
    if (this.#state?.failure) throw this.#state.failure[0]
    if (this.#state !== undefined) return this.#revisit(above)
    this.#state = {}
    above.push(this)
    try {
      const waits = this.#dependencies.flatMap((each) => each.evaluate(above) ?? [])
      if (waits.length === 0 && !this.#deps.awaits) return void this.#run()
      const waiting = (async () => {
        if (waits.length > 0) await Promise.all(waits)
        await this.#run()
        this.#state = {}
      })()
      // The module's importer may already have failed because of another module.
      waiting.catch(() => {})
      this.#state = { waiting }
      return waiting
    } catch (error) {
      this.#state = { failure: [error] }
      throw error
    } finally {
      above.pop()
    }
  }

  /** A module that imports a member of a cycle from outside waits for the whole cycle. */
  #revisit(above: Array<EsModule>): Promise<unknown> | undefined {
    const at = above.indexOf(this)
    if (at < 0) return this.#root?.evaluate(above) ?? this.#state!.waiting
    for (const member of above.slice(at + 1)) member.#root = this
    return undefined
  }

  #run(): unknown {
    if (!this.#knowsNames()) this.#addStars()
    const ended = this.#body.next()
    this.#deps.evaluated(this.namespace)
    return ended
  }

  /** The modules whose exports it passes on by `export *`, directly or not. */
  #stars(): ReadonlyArray<Imported> {
    const all = new Set<Imported>([this])
    for (const each of all) {
      if (!(each instanceof EsModule)) continue
      each.#deps.imports.forEach(({ isStar }, at) => isStar && all.add(each.#dependencies[at]!))
    }
    return [...all].slice(1)
  }

  /** The names that CommonJS exports are known only when it has run. */
  #knowsNames(): boolean {
    return this.#stars().every((each) => each instanceof EsModule)
  }

  #addStars(): void {
    const [own, stars] = [this.namespace, this.#stars()]
    if (stars.length === 0) return
    for (const { namespace } of stars) {
      forward(own, namespace, Object.keys(namespace).filter((name) => name !== "default"))
    }
    // A namespace lists its names in order.
    for (const name of Object.keys(own).sort()) {
      const getter = Object.getOwnPropertyDescriptor(own, name)!
      delete own[name]
      Object.defineProperty(own, name, getter)
    }
  }

  /** Follows re-exports, because TypeScript may re-export a type, which leaves no value. */
  #mayProvide(name: string, seen = new Set<Origin>()): boolean {
    const { exports } = this.#deps
    if (exports === undefined) return true
    if (!exports.has(name)) {
      return this.#stars().some((each) =>
        !(each instanceof EsModule) ||
        (name !== "default" && each.#deps.exports?.has(name) !== false &&
          each.#mayProvide(name, seen))
      )
    }
    const origin = exports.get(name)
    if (origin === undefined) return true
    if (seen.has(origin)) return false
    const other = this.#dependencies[origin[0]]!
    return !(other instanceof EsModule) || other.#mayProvide(origin[1], seen.add(origin))
  }

  #checkNames(): void {
    const { imports, path } = this.#deps
    imports.forEach(({ id, names, values }, at) => {
      const other = this.#dependencies[at]!
      if (!(other instanceof EsModule)) return
      const mayBeTypes = isTyped(path) || isTyped(other.#deps.path)
      const missing = (mayBeTypes ? values : names).find((name) => !other.#mayProvide(name))
      if (missing === undefined) return
      throw new SyntaxError(`${id} does not provide an export named ${missing}, for ${path}`)
    })
  }
}
