/**
 * Keeps an import from taking a part of an append-only file (AOF) for all data. An AOF is a base in
 * the format of RDB, which may be days old, and the commands since then. From Redis 7.0 on, these
 * are separate files in one folder, with a manifest. The commands are not replayed, because they
 * may be those of any version or module.
 */
import { Effect } from "effect"
import * as Files from "node:fs/promises"
import * as Path from "node:path"
import type { Head } from "../../kv/rdb/FileReader.ts"
import * as InputFile from "../../live/InputFile.ts"
import { CommandError } from "../CommandError.ts"
import * as Gzip from "./Gzip.ts"

export const ADVICE = "To get all data, start Redis on the whole AOF with --appendonly yes. Then " +
  `import from that server, or from the RDB file that "redis-cli --rdb dump.rdb" writes`

/** The name of a part has the name of its AOF, a number and its kind. */
const PART = /^(.*)\.(\d+)\.(base|incr)\.(?:rdb|aof)(?:\.gz)?$/s

const MANIFEST = ".manifest"

/** How a command, a timestamp between commands, and a manifest begin. */
const TEXT = /^(\*\d+\r\n|#TS:|file )/

/** The default of Redis's `appenddirname`. */
const FOLDER = "appendonlydir"

const namesIn = (folder: string): Promise<ReadonlyArray<string>> =>
  Files.readdir(folder).catch(() => [])

const isPart = (name: string): boolean => PART.test(name) || name.endsWith(".aof")

/** The files of AOFs in a folder, which may also be the `dir` of a server. */
export const filesIn = async (folder: string): Promise<ReadonlyArray<string>> => {
  const lists = [folder, Path.join(folder, FOLDER)].map(async (each) =>
    (await namesIn(each)).filter(isPart).map((name) => Path.join(each, name))
  )
  return (await Promise.all(lists)).flat()
}

/** A file that cannot be read may have anything. */
const isEmpty = async (path: string): Promise<boolean> => {
  try {
    for await (const { length } of Gzip.unpacked(InputFile.open(path))) if (length > 0) return false
    return true
  } catch {
    return false
  }
}

/** Whether the manifest says that a rewrite has replaced this part. */
const isHistory = async (path: string, aof: string): Promise<boolean> => {
  const manifest = Path.join(Path.dirname(path), aof + MANIFEST)
  const lines = (await Files.readFile(manifest, "utf8").catch(() => "")).split("\n")
  return lines.some((line) => line.includes(Path.basename(path)) && / type h\b/.test(line))
}

/** A file beside a base that has later writes. A renamed base may belong to any AOF there. */
const sequelOf = async (base: string): Promise<string | undefined> => {
  const [, ownAof, ownNumber] = PART.exec(Path.basename(base)) ?? []
  for (const path of await filesIn(Path.dirname(base))) {
    const [, aof, number, kind] = PART.exec(Path.basename(path)) ?? []
    if (aof === undefined || aof !== (ownAof ?? aof)) continue
    const isLater = kind === "incr" || Number(number) > Number(ownNumber)
    if (isLater && !await isHistory(path, aof) && !await isEmpty(path)) return path
  }
  return undefined
}

const writtenAt = (path: string): Promise<number> =>
  Files.stat(path).then(({ mtimeMs }) => mtimeMs, () => NaN)

/** A file of an AOF beside an ordinary RDB file that was written after it. */
const newerThan = async (file: string): Promise<string | undefined> => {
  for (const path of await filesIn(Path.dirname(file))) {
    if (await writtenAt(path) > await writtenAt(file) && !await isEmpty(path)) return path
  }
  return undefined
}

/** The path, and where it leads if it is a link or a redirected standard input. */
const placesOf = async (given: string): Promise<ReadonlyArray<string>> => {
  const path = InputFile.isStandardInput(given) ? "/dev/stdin" : given
  return [path, await Files.realpath(path).catch(() => path)]
}

/** Fails if the file is known to lack later writes. Returns a warning if it may lack some. */
export const check = (
  { name, path }: { readonly name: string; readonly path: string },
  head: Pick<Head, "isAofBase" | "text">
): Effect.Effect<string | undefined, CommandError> =>
  Effect.gen(function*() {
    const refuse = (why: string): CommandError =>
      new CommandError({ message: `${name} ${why}. No key was imported. ${ADVICE}` })
    const places = yield* Effect.promise(() => placesOf(path))
    const kinds = places.map((place) => PART.exec(Path.basename(place))?.[3])
    if (TEXT.test(head.text) || kinds.includes("incr")) {
      return yield* refuse("is not an RDB file: it has the commands or the manifest of an AOF")
    }
    const isBase = head.isAofBase || kinds.includes("base")
    const found = yield* Effect.promise(() =>
      Promise.all(places.map(isBase ? sequelOf : newerThan))
    )
    const later = found.find((each) => each !== undefined)
    if (!isBase) return later && `${name} may be outdated: the AOF ${later} is newer. ${ADVICE}`
    if (later !== undefined) {
      return yield* refuse(`is only the base of an AOF, and lacks the later writes in ${later}`)
    }
    return `${name} has the base of an AOF, which lacks any writes since the last rewrite of ` +
      `that AOF. ${ADVICE}`
  })
