/**
 * The notices that the licences of bundled packages require in each copy. These packages are no
 * dependencies of raftcache, so nothing else brings their licences to its users.
 */
import { readdirSync, readFileSync } from "node:fs"
import { join, resolve } from "node:path"

const HEAD = "The bundles of raftcache contain code of these packages, under these licences."
const RULE = `\n\n${"-".repeat(80)}\n\n`

/** The innermost package of a path. esbuild writes forward slashes on Windows, too. */
const PACKAGE_FOLDER = /^(.*\/)?node_modules\/(@[^/]+\/)?[^/]+/
const LICENCE_FILE = /^(licen[cs]e|copying)/i
const NOTICE_FILE = /^(third.party.)?notice/i

/** A block comment, or a run of line comments, at the start of a line. */
const COMMENT = /^[ \t]*\/\*[^]*?\*\/|(^[ \t]*\/\/.*\r?\n)+/gm

/** A package names the authors of code that it has copied only in comments, which bundles drop. */
const legalCommentsIn = (file) =>
  (readFileSync(file, "utf8").match(COMMENT) ?? [])
    .filter((comment) => /copyright|licen[cs]e/i.test(comment))

const noticeOf = (folder, files) => {
  const read = (name) => readFileSync(join(folder, name), "utf8")
  const { name, version } = JSON.parse(read("package.json"))
  const named = (pattern) => readdirSync(folder).filter((each) => pattern.test(each)).sort()
  if (named(LICENCE_FILE).length === 0) {
    throw new Error(
      `cannot bundle ${name}: ${folder} has no licence file, so its terms are unknown. ` +
        "Use a version that has one, or keep the package out of the bundles"
    )
  }
  const texts = [...named(LICENCE_FILE), ...named(NOTICE_FILE)].map(read)
  const comments = new Set(files.flatMap(legalCommentsIn))
  return [`${name} ${version}`, ...texts, ...comments].map((text) => text.trim()).join("\n\n")
}

/**
 * Returns the notices for esbuild's `inputs`, which are relative to `base`. Absolute paths would
 * make our own files look like a package's if the project is itself inside a node_modules.
 */
export const noticesOf = (base, inputs) => {
  const packages = new Map()
  for (const input of [...new Set(inputs)].sort()) {
    const [folder] = PACKAGE_FOLDER.exec(input) ?? []
    if (folder === undefined) continue
    packages.set(folder, [...packages.get(folder) ?? [], resolve(base, input)])
  }
  const notices = [...packages].map(([folder, files]) => noticeOf(resolve(base, folder), files))
  // This licence requires a copy of its text, which a comment only links to.
  if (notices.some((notice) => notice.includes("Apache License"))) {
    notices.push(readFileSync(join(import.meta.dirname, "Apache-2.0.txt"), "utf8").trim())
  }
  return `${[HEAD, ...notices].join(RULE)}\n`
}
