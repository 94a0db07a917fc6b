/**
 * Earlier commits of this repository, each with the packages of its own lock file, because it may
 * not run with those of the working tree. Both are made once, in `.cache/commits`.
 */
import { execFile } from "node:child_process"
import { createHash } from "node:crypto"
import * as Fs from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"

const root = join(import.meta.dirname, "..")

/** Not in `node_modules/.cache`, where TypeScript cannot name the types of linked packages. */
const CACHE = join(root, ".cache/commits")
const LOCK = "package-lock.json"

const run = async (cwd, command, ...words) =>
  (await promisify(execFile)(command, words, { cwd, maxBuffer: Infinity })).stdout

const hashOf = (text) => createHash("sha256").update(text).digest("hex").slice(0, 16)

const hasEnded = (pid) => {
  try {
    return !process.kill(pid, 0)
  } catch (error) {
    return error.code === "ESRCH"
  }
}

/** The children of a killed process may still write there. Then a later call removes the rest. */
const removeAbandoned = async (cache) => {
  for (const name of Fs.readdirSync(cache)) {
    const pid = /^partial-(\d+)-/.exec(name)?.[1]
    if (pid === undefined || !hasEnded(Number(pid))) continue
    await Fs.promises.rm(join(cache, name), { recursive: true, force: true }).catch(() => {})
  }
}

/**
 * Returns the folder `name` of the cache. If it is missing, `fill` fills another folder, which then
 * gets that name, so no caller sees half of it. There is no lock that a killed process could leave:
 * concurrent callers each fill a folder, and the first to finish wins.
 */
export const cached = async (cache, name, fill) => {
  const folder = join(cache, name)
  if (Fs.existsSync(folder)) return folder
  Fs.mkdirSync(cache, { recursive: true })
  await removeAbandoned(cache)
  const partial = join(cache, `partial-${process.pid}-${crypto.randomUUID()}`)
  Fs.mkdirSync(partial)
  try {
    await fill(partial)
    Fs.renameSync(partial, folder)
  } catch (error) {
    if (!Fs.existsSync(folder)) throw error
  } finally {
    Fs.rmSync(partial, { recursive: true, force: true })
  }
  return folder
}

/** Returns the full hash of a commit, or `undefined` if the repository does not have it. */
export const find = (commit) =>
  run(root, "git", "rev-parse", "--verify", "--end-of-options", `${commit}^{commit}`)
    .then((hash) => hash.trim(), () => undefined)

const hashOfCommit = async (commit) => {
  const hash = await find(commit)
  if (hash !== undefined) return hash
  throw new Error(`there is no commit ${commit}. If it is a release, fetch the whole history`)
}

/** Writes the files of a commit into a folder that exists. */
const extract = async (commit, folder) => {
  await run(root, "git", "archive", "-o", join(folder, "source.tar"), await hashOfCommit(commit))
  await run(folder, "tar", "-xf", "source.tar")
  Fs.rmSync(join(folder, "source.tar"))
}

/** Returns a folder with the files of a commit, for the caller alone, until the process exits. */
export const checkOut = async (commit) => {
  const folder = Fs.mkdtempDisposableSync(join(Fs.realpathSync(tmpdir()), "raftcache-commit-"))
  process.on("exit", folder.remove)
  await extract(commit, folder.path)
  return folder.path
}

/** Gives a checkout a link `node_modules` to the packages of its lock file. */
export const linkPackages = async (tree) => {
  const lock = Fs.readFileSync(join(tree, LOCK))
  const install = (folder) => {
    for (const name of ["package.json", LOCK]) Fs.copyFileSync(join(tree, name), join(folder, name))
    return run(folder, "npm", "ci", "--include=dev", "--ignore-scripts", "--no-audit")
  }
  const folder = await cached(CACHE, `packages-${hashOf(lock)}`, install)
  Fs.symlinkSync(join(folder, "node_modules"), join(tree, "node_modules"), "junction")
}

/** Returns a folder with the commit and its `dist/`, which callers share and must not change. */
export const built = async (commit) => {
  const hash = await hashOfCommit(commit)
  return cached(CACHE, hash, async (tree) => {
    await extract(hash, tree)
    await linkPackages(tree)
    await run(tree, process.execPath, "scripts/build.mjs")
  })
}
