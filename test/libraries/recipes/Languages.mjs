/** Builds and starts the clients of other languages, with the recipes of the manual. */
import { execFile, spawnSync } from "node:child_process"
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { install } from "../Venv.mjs"
import * as Manual from "./Manual.mjs"

const run = promisify(execFile)

const DEPENDENCIES = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath"

const runs = (program, word) => spawnSync(program, [word]).status === 0

const copy = (language, folder) => {
  cpSync(join(import.meta.dirname, language), folder, { recursive: true })
  return { cwd: folder }
}

/** Each returns the command that starts its clients. */
const COMPILED = {
  go: {
    libraries: "go-redis",
    isInstalled: () => runs("go", "version"),
    async build(folder) {
      const options = copy("go", folder)
      writeFileSync(join(folder, "recipe.go"), Manual.blockOf("// go-redis"))
      await run("go", ["build", "-o", "clients", "."], options)
      return [join(folder, "clients")]
    }
  },
  java: {
    libraries: "Jedis and Lettuce",
    isInstalled: () => runs("javac", "--version") && runs("mvn", "--version"),
    async build(folder) {
      const options = copy("java", folder)
      for (const name of ["Jedis", "Lettuce"]) {
        writeFileSync(join(folder, `${name}Recipe.java`), Manual.blockOf(`// ${name}`))
      }
      const epoll = `-Depoll=linux-${process.arch === "arm64" ? "aarch_64" : "x86_64"}`
      await run("mvn", ["-q", "-B", DEPENDENCIES, epoll, "-Dmdep.outputFile=jars"], options)
      const path = ["-cp", `${folder}:${readFileSync(join(folder, "jars"), "utf8")}`]
      const sources = readdirSync(folder).filter((name) => name.endsWith(".java"))
      await run("javac", ["--release", "25", ...path, ...sources], options)
      return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", ...path, "Clients"]
    }
  }
}

/** Returns the `programs` of Run.mjs. A language that is not installed is skipped, except in CI. */
export const build = async (folder) => {
  const compiled = []
  for (const [name, language] of Object.entries(COMPILED)) {
    if (process.env.CI || language.isInstalled()) compiled.push(language.build(join(folder, name)))
    else console.warn(`SKIPPED without ${name}: the recipes for ${language.libraries}`)
  }
  const [python, ...commands] = await Promise.all([install(join(folder, "venv")), ...compiled])
  return { python, commands }
}

/** Writes the modules of Python into a new folder. Their settings name the nodes. */
export const writeModules = (folder, nodes) => {
  mkdirSync(folder)
  copy("python", folder)
  const list = `nodes = [${nodes.map(({ host, port }) => `("${host}", ${port})`)}]`
  for (const name of ["settings.py", "client.py", "celeryconfig.py", "worker.py"]) {
    writeFileSync(join(folder, name), Manual.blockOf(`# ${name}`).replace(/^nodes = .*/m, list))
  }
}
