/** Ways in which a service loads its files. The first file is the entry, and prints its findings. */

type Files = Record<string, string>

export const AS_NODE: Record<string, Files> = {
  "await in imports": {
    "m.mjs": `import {a} from "./a.mjs"
      console.log(a)`,
    "a.mjs": `import {b} from "./b.mjs"
      export const a = await (async() => b+1)()`,
    "b.mjs": `export let b = 0
      for await (const x of [1, 2]) b += x
      await new Promise(d => setTimeout(d, 5))
      b += await null??4`
  },
  "await and siblings": {
    "m.mjs": `import "./a.mjs"
      import "./b.mjs"
      import l from "./l.mjs"
      console.log(l + "")`,
    "l.mjs": "export default []",
    "a.mjs": `import l from "./l.mjs"
      l.push(1)
      await new Promise((d) => setTimeout(d, 5))
      l.push(2)`,
    "b.mjs": `import l from "./l.mjs"
      l.push(3)`
  },
  "cycle, hoisted": {
    "m.mjs": `import { b } from "./b.mjs"
      import { g } from "./c.mjs"
      export function f() {
        const h = () => g()
        return h()
      }
      console.log(b)`,
    "b.mjs": `import { f } from "./m.mjs"
      export const b = f()`,
    "c.mjs": `export function g() {
        return 7
      }`
  },
  "cycle, await": {
    "m.mjs": `import { b } from "./b.mjs"
      export function f() {
        return 1
      }
      console.log(await b)`,
    "b.mjs": `import { f } from "./m.mjs"
      export const b = await f()`
  },
  "cycle, outsider waits": {
    "m.mjs": `import "./a.mjs"
      import { c } from "./c.mjs"
      console.log(c)`,
    "a.mjs": `import "./b.mjs"
      export const a = await 5`,
    "b.mjs": `import { a } from "./a.mjs"
      export const b = () => a`,
    "c.mjs": `import { b } from "./b.mjs"
      export const c = b()`
  },
  "cycle, too early": {
    "m.mjs": `import "./b.mjs"
      export const a = 1`,
    "b.mjs": `import { a } from "./m.mjs"
      try {
        console.log(a)
      } catch (e) {
        console.log(e.name)
      }`
  },
  "cycle, barrel": {
    "m.mjs": `import { b } from "./i.mjs"
      console.log(b)`,
    "i.mjs": `export * from "./a.mjs"
      export * from "./b.mjs"`,
    "a.mjs": "export const a = 1",
    "b.mjs": `import { a } from "./i.mjs"
      export const b = a + 1`
  },
  "cycle, CommonJS": {
    "m.js": `exports.a = 1
      console.log(require("./b"))`,
    "b.js": `module.exports = require("./m").a`
  },
  "live": {
    "m.mjs": `up()
      console.log([n, k, all.n, ns.n, { n }.n, self()] + "")
      import { n, up, k, ns, self } from "./i.mjs"
      import * as all from "./i.mjs"`,
    "i.mjs": `export * from "./a.mjs"
      export { n as k } from "./a.mjs"
      export * as ns from "./a.mjs"`,
    "a.mjs": `export let n = 0
      export const up = () => n++
      export function self() {
        return typeof this
      }`
  },
  "meta": {
    "m.mjs":
      `console.log([import.meta.url, import.meta.dirname, import.meta.resolve("./x.js")] + "")`
  },
  "meta.resolve": {
    "m.mjs": `console.log([import.meta.resolve("p"), import.meta.resolve("fs")] + "")`,
    "node_modules/p/package.json": `{"exports":{"import":"./i.mjs"}}`,
    "node_modules/p/i.mjs": ""
  },
  "conditions": {
    "m.mjs": `import p from "p"
      import r from "./r.cjs"
      import h from "#h"
      console.log(p + r + h)`,
    "package.json": `{"imports":{"#h":"./r.cjs"}}`,
    "r.cjs": `module.exports = require("p")`,
    "node_modules/p/package.json":
      `{"exports":{"module":"./no.js","import":"./i.mjs","require":"./r.js"}}`,
    "node_modules/p/i.mjs": `export default "i"`,
    "node_modules/p/r.js": `module.exports = "r"`
  },
  "dynamic": {
    "m.cjs": `(async () => {
        const a = await import("./a.mjs")
        console.log([a.x, a === await import("./a.mjs"), await import("none").catch((e) => typeof e.code)] + "")
      })()`,
    "a.mjs": "export const x = await 1"
  },
  "dynamic, computed": {
    "m.mjs": `import l from "./l.mjs"
      await import(new URL("a.mjs", import.meta.url))
      console.log(l + "")`,
    "l.mjs": "export default []",
    "a.mjs": `import l from "./l.mjs"
      l.push(await 1)`
  },
  "createRequire": {
    "m.mjs": `import { createRequire } from "module"
      import l from "./l.cjs"
      const require = createRequire(import.meta.url)
      console.log(l === require("./l.cjs"))`,
    "l.cjs": ""
  },
  "sloppy": {
    "m.mjs": `import l from "./l.cjs"
      console.log(l)`,
    "l.cjs": "module.exports = (function(){return typeof this})()"
  },
  "cache": {
    "m.js": `const a = require("./a")
      delete require.cache[require.resolve("./a")]
      console.log(a === require("./a"))`,
    "a.js": ""
  },
  "interop": {
    "m.mjs": `import a, { x } from "./a.cjs"
      import j from "./j.json" with { type: "json" }
      import { x as y } from "./s.mjs"
      console.log([a.default, x, j.k, y] + "")`,
    "a.cjs": `exports.__esModule = true
      exports.default = 1
      exports.x = 2`,
    "j.json": `{"k":3}`,
    "s.mjs": `export * from "./a.cjs"`
  },
  "require of a module": {
    "m.js": `const a = require("./a.mjs")
      console.log([a.default.name, a.x] + "")`,
    "a.mjs": `export default class {
      }
      
      export const x = 1`
  },
  "text like code": {
    "m.mjs":
      "console.log(JSON.stringify([`\nimport a from \"b\";\nexport {};\n`,String.raw`\\n${1}`,'import(1)']))"
  },
  "missing export": {
    "m.mjs": `console.log(await import("./b.mjs").catch((e) => e.name))`,
    "b.mjs": `import { no } from "./a.mjs"`,
    "a.mjs": "export {}"
  },
  "parameter, same file": {
    "m.mjs": `const logger = console, make = (logger) => logger
      logger.log(/\\w+/.exec(make)[0])`
  },
  "quoted import": {
    "m.mjs": `import { "a-b" as c } from "./a.mjs"
      console.log(c)`,
    "a.mjs": `const a = 1
      export { a as "a-b" }`
  },
  "data URL": {
    "m.mjs": `import a from "data:text/javascript,export default 1"
      console.log(a)`
  },
  "a name without .js": {
    "m.js": `console.log(require("./stores/" + process.env.STORE))`,
    "stores/redis.js": `module.exports = "redis"`,
    "stores/redis.js.map": "{}"
  },
  "an optional file": {
    "m.js": `for (const id of ["./local.json", "none"]) try {
        require(id)
      } catch (e) {
        console.log(e.code)
      }
      
      import("./none.js").catch((e) => console.log(e.code))`
  },
  "a plugin": {
    "m.js": `require(__dirname + "/plugin.js")
      console.log(require("./list.js"))`,
    "plugin.js": `require("./list.js").push(process.env.STORE)`,
    "list.js": "module.exports = []"
  },
  "shadowed imports": {
    "m.mjs": `import {a, C, t} from "./a.mjs"
      const f = (a) => a
      {let a = 3;console.log(a)}
      function g(b = a){var c = {a}
      return [b, c]}
      try{throw 4}catch(a){console.log(a)}
      class D extends C{a = a;static b = a}
      try{a = 2}catch(e){console.log(e.name)}
      console.log(f(2), g(), new D().a, new C, t\`x\`, t?.("y"), {[a]:1}.a)`,
    "a.mjs": `export const a = 1, t = (x) => x[0]
      export class C{}`
  },
  "no semicolons": {
    "m.mjs": `let x = 1
import f from "./a.mjs"
;[x] = [2]
f(x)`,
    "a.mjs": `export default log
import {log} from "./b.mjs"`,
    "b.mjs": "export const log = (x) => console.log(x)"
  },
  "default exports": {
    "m.mjs": `for (const n of "abcd") console.log((await import("./"+n+".mjs")).default.name)`,
    "a.mjs": `import f from "./a.mjs"
      f()
      export /* ( */ default async function*(){}`,
    "b.mjs": "export default(() => {})",
    "c.mjs": "export default class C{}",
    "d.mjs": "export default (function d(){})"
  },
  "order of exports": {
    "m.mjs": `import * as all from "./i.mjs"
      console.log(Object.keys(all))`,
    "i.mjs": `export function z(p) {
      }
      
      export * from "./a.mjs"
      export const { b, c: [d] } = { c: [] }`,
    "a.mjs": `export const a = 1
      export default 2`
  },
  "a query": {
    "m.mjs": `import a from "./a.mjs?1"
      import b from "./a.mjs?2"
      console.log(a, b)`,
    "a.mjs": "export default import.meta.url"
  },
  "import in a string": {
    "m.cjs":
      `Promise.all([new Function("id", "return import(id)")("./a.mjs"), eval('import("./a.mjs")')]).then(([a, b]) => console.log(a.x, a === b))`,
    "a.mjs": "export const x = process.env.STORE"
  },
  "import and require of one module": {
    "m.cjs": `import("./a.mjs").then((a) => console.log(a.x === require("./a.mjs").x))
      try {
        require("./t.mjs")
      } catch (e) {
        console.log(e.code)
      }`,
    "a.mjs": "export const x = {}",
    "t.mjs": "await 1"
  },
  "a module that throws": {
    "m.mjs": `for (const _ of [1, 2]) console.log(await import("./a.mjs").catch(String))`,
    "a.mjs": `console.log("runs")
      throw 7`
  },
  "getBuiltinModule": {
    "m.js": `const other = process.getBuiltinModule("module").createRequire(__filename)
      console.log(other("./a") === require("./a"), module.children.length, process.mainModule === module)`,
    "a.js": ""
  },
  "a rewritten file": {
    "m.js": `const f = __dirname + "/s.json"
      for (const text of "12") {
        require("fs").writeFileSync(f, text)
        console.log(require(f))
        delete require.cache[f]
      }`
  },
  "an added file type": {
    "m.js": `require.extensions[".own"] = (m) => {
        m.exports = 5
      }
      console.log(require("./a.own"))
      delete require.extensions[".own"]`,
    "a.own": "?"
  },
  "hooks of its own process": {
    "m.js": `const Module = require("module"), { _resolveFilename } = Module
      try { require("@a") } catch (error) { console.log(error.code) }
      Module._resolveFilename = (id, ...rest) => _resolveFilename(id.replace("@", "./"), ...rest)
      const made = new Module("made")
      made._compile("module.exports = process.env.STORE", __dirname + "/made.js")
      console.log(++require("@a").n, ++Module._load("./a", module).n, made.exports)`,
    "a.js": "exports.n = 0"
  },
  "an added folder": {
    "m.js": `module.paths.push(__dirname + "/lib"); console.log(require("a"))`,
    "lib/a.js": "module.exports = 1"
  },
  "a promise, by an indirect eval": {
    "m.js": `(0, eval)("import('./a.js')").then(async (all) => console.log(await all.default))`,
    "a.js": "module.exports = Promise.resolve(1)"
  },
  "broken JSON": {
    "m.js": `try { require("./a.json") } catch (error) { console.log(String(error)) }`,
    "a.json": "{"
  },
  "columns of a stack": {
    "m.mjs": "import {f} from \"./a.mjs\";f(f(f(new Error().stack.match(/m.mjs:\\d+:\\d+/)[0])))",
    "a.mjs": "export const f=(x)=>x&&console.log(x)"
  }
}

/** Node.js cannot run these, so each has what it must print. */
export const BEYOND_NODE: Record<string, [printed: string, Files]> = {
  "tsconfig": ["1,2,4,5,2,3,1", {
    "m.ts": `import {a, T} from "@/a"
      import {b} from "./b.js"
      import c from "./c"
      import d from "p/sub"
      import e from "./e"
      enum E{x = 3}
      if(require.main === module)console.log([a, b, c, d, e(), E.x, require("@/a").a]+"")`,
    "tsconfig.json": `{"compilerOptions":{"paths":{"@/*":["./src/*"]}}}`,
    "src/a.ts": `export type T = 1
      export const a:T = 1`,
    "b.ts": "export const b = 2",
    "c/index.ts": "export default 4",
    "e.ts": `import {b} from "./b"
      export = () => b`,
    "node_modules/p/sub.js": `exports.__esModule = true
      exports.default = 5`,
    "node_modules/p/sub.ts": "throw 1"
  }],
  "types that are imported and re-exported, beside CommonJS": ["1 2 3 4 undefined", {
    "m.ts": `import D, { a, b, T, U } from "./all"
      import { c } from "./c"
      import { d } from "./d"
      import { none } from "./b.cjs"
      console.log(a as T | U | D, b, c, d, none)`,
    "all.ts": `import { T } from "./a"
      export { T as U }
      export default T
      export { a, T } from "./a"
      export { V } from "./types"
      export * from "./b.cjs"`,
    "a.ts": "export type T = 1; export const a = 1",
    "types.ts": "export interface V {}",
    "b.cjs": "exports.b = 2",
    "c.ts": `import "./a"; export = { c: 3 }`,
    "d.js": `import "./a"; exports.d = 4`,
    "tsconfig.json": `{"compilerOptions":{"verbatimModuleSyntax":true}}`
  }],
  "decorators": ["A", {
    "m.ts": `import {d} from "./d"
      @d export class A{static x = A.name
      m(@d p){}}
      console.log(A.name)`,
    "d.ts": "export const d = () => {}",
    "tsconfig.json": `{"compilerOptions":{"experimentalDecorators":true}}`
  }],
  "stack": ["a.cjs:2,a.mjs:4,m.ts:4", {
    "m.ts":
      "import {f} from \"./a.mjs\"\ntype A=1\n\nconsole.log(f().match(/\\b[am]\\.\\w+:\\d+/g)+\"\")",
    "a.mjs": "import c from \"./a.cjs\"\n\n// x\nexport const f=()=>c()",
    "a.cjs": "\nmodule.exports=()=>new Error().stack"
  }],
  "stack, compiled": ["o.ts:5", {
    "m.js":
      "console.log(/\\w+\\.\\w+:\\d+/.exec(new Error().stack)[0])\n//# sourceMappingURL=m.js.map",
    "m.js.map": "{\"version\":3,\"sources\":[\"src/o.ts\"],\"names\":[],\"mappings\":\"AAIA\"}"
  }],
  "what only a bundler loads": ["text,s_big,1,3,3,string", {
    "m.js": `import t from "./t.txt"
      import "./s.css"
      import s from "./s.module.css"
      import a from "./a"
      import j, {k} from "./j.json" assert {type:"json"}
      {using r = null}
      console.log([t, s.big, a, j.k, k, typeof __dirname]+"")`,
    "t.txt": "text",
    "s.css": "a{}",
    "s.module.css": ".big{}",
    "a/index.js": "export default 1",
    "j.json": `{"k":3}`
  }],
  "an enum and a class in a cycle": ["4 undefined", {
    "m.ts": `import "./b"; export const enum Kind { A = 4 }; export class User {}`,
    "b.ts": `import { Kind, User } from "./m"; console.log(Kind.A, User)`
  }],
  "an import that an earlier one makes possible": ["1", {
    "m.ts": `import "./paths"; import a from "a"; console.log(a)`,
    "paths.js": `require.main.paths.push(__dirname + "/lib")`,
    "lib/a.js": "module.exports = 1"
  }],
  "TypeScript in a cycle": ["7 7", {
    "m.ts": `import {b} from "./b"
      export function f(){const h = ():number => 7;return h()}
      console.log(b, require(__dirname+"/late").x)`,
    "b.ts": `import {f} from "./m"
      export const b = f()`,
    "late.ts": `export {b as x} from "./b.js"`
  }]
}
