/**
 * Folders of applications that have installed the package, without npm. Needs the built package.
 */
import { spawnSync } from "node:child_process"
import { cpSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"

const ROOT = join(import.meta.dirname, "../..")

const SETTINGS = {
  compilerOptions: {
    module: "nodenext",
    target: "es2024",
    lib: ["es2024", "esnext.disposable"],
    types: ["node"],
    strict: true,
    skipLibCheck: true,
    outDir: "dist"
  }
}

/** Puts a package into the folder of an application. */
const install = (folder: string, name: string): void => {
  const to = join(folder, "node_modules", name)
  mkdirSync(dirname(to), { recursive: true })
  symlinkSync(join(ROOT, "node_modules", name), to)
}

/** Installs this package and `packages`. */
export const installIn = (folder: string, packages: ReadonlyArray<string>): void => {
  for (const each of packages) install(folder, each)
  // Copy this package instead of linking it, so that it finds the Effect of the application.
  const own = join(folder, "node_modules/raftcache")
  for (const part of ["package.json", "dist/types", "dist/bundle"]) {
    cpSync(join(ROOT, part), join(own, part), { recursive: true })
  }
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module" }))
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(SETTINGS))
}

/** Runs `use` in a new folder with these packages (`installIn`). Then removes the folder. */
export const withApplication = <A>(
  packages: ReadonlyArray<string>,
  use: (folder: string) => A
): A => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "raftcache-application-"))
  installIn(folder.path, packages)
  return use(folder.path)
}

/** Compiles the modules in the folder to `dist`. Returns the errors, one a line. */
export const compileIn = (folder: string): string =>
  spawnSync(join(ROOT, "node_modules/.bin/tsc"), ["-p", "."], { cwd: folder, encoding: "utf8" })
    .stdout
