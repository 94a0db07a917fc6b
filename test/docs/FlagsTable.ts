/**
 * The tables of flags in docs/configuration.md: meanings and defaults as `--help` prints them, and
 * the values that the code accepts.
 */
import type { Config } from "effect"
import { Effect, Either } from "effect"
import * as Dev from "../../src/cli/Dev.js"
import * as Flags from "../../src/cli/Flags.js"
import * as Help from "../../src/cli/Help.js"
import * as NodeCommand from "../../src/cli/NodeCommand.js"
import * as Operate from "../../src/cli/Operate.js"
import * as Recover from "../../src/cli/Recover.js"
import * as Secrets from "../../src/cli/Secrets.js"
import * as Demo from "../../src/cli/sim/Demo.js"
import * as SimOptions from "../../src/cli/sim/SimOptions.js"
import * as Wal from "../../src/cli/Wal.js"

interface Command {
  /** The heading in the page. */
  readonly title: string
  /** The command in `raftcache help COMMAND`. */
  readonly name: string
  readonly spec: Flags.Spec
  readonly config: Config.Config<unknown>
  /** The flags that must always be given. */
  readonly needed: ReadonlyArray<string>
}

const commands: ReadonlyArray<Command> = [
  { title: "A node", name: "node", ...NodeCommand, needed: ["--id=n1"] },
  {
    title: "`raftcache status`, `members`, `transfer` and `snapshot`",
    name: "status",
    ...Operate,
    needed: []
  },
  { title: "`raftcache dev`", name: "dev", ...Dev, needed: [] },
  { title: "`raftcache wal`", name: "wal", ...Wal, needed: ["--data=x"] },
  {
    title: "`raftcache recover`",
    name: "recover",
    ...Recover,
    needed: ["--data=x", "--to=y"]
  },
  { title: "`raftcache sim`", name: "sim", ...SimOptions, needed: [] },
  { title: "`raftcache demo`", name: "demo", ...Demo, needed: [] }
]

interface Flag {
  readonly name: string
  /** Stands for the value, such as `HOST:PORT`. Undefined if the flag has no value. */
  readonly placeholder: string | undefined
  readonly meaning: string
  readonly normally: string
}

/** Reads the flags in the help of a command. A default is in brackets: `(default: 3)`. */
const flagsOf = (name: string): ReadonlyArray<Flag> =>
  Help.texts[name]!.split(/\n(?= {2}\S|\n)/).flatMap((paragraph) => {
    const [, name, placeholder, rest = ""] =
      /^ {2}--([a-z-]+)(?: ([A-Z][A-Z.:-]*))?\s([^]*)$/.exec(paragraph) ?? []
    if (name === undefined) return []
    const text = rest.trim().replace(/\s+/g, " ")
    const [, normally = ""] = / ?\(default: ([^)]+)\)/.exec(text) ?? []
    return [{ name, placeholder, meaning: text.replace(/ ?\(default: [^)]+\)/, ""), normally }]
  })

const read = ({ config, needed, spec }: Command, ...flags: ReadonlyArray<string>) =>
  Effect.runSync(Effect.either(
    Effect.flatMap(
      Flags.provider([...needed, ...flags], spec),
      (source) => Flags.read(config, source)
    )
  ))

const code = (text: string): string => `\`${text}\``

const grouped = (digits: string): string => Number(digits).toLocaleString("en")

/** The values that a flag accepts, from the message with which the code refuses another one. */
const valuesOf = (command: Command, { name, placeholder }: Flag): string => {
  if (placeholder === undefined) return ""
  const outcome = read(command, `--${name}=-1`)
  const message = Either.isLeft(outcome) ? outcome.left.message : ""
  const [, least, most] = /a number from (\d+) to (\d+)$/.exec(message) ?? []
  if (least !== undefined && most !== undefined) {
    return Number(most) === Number.MAX_SAFE_INTEGER
      ? `from ${grouped(least)}`
      : `${grouped(least)} to ${grouped(most)}${placeholder === "MS" ? " ms" : ""}`
  }
  const [, choices] = /one of \(([^)]+)\)/.exec(message) ?? []
  if (choices !== undefined) return choices.split(", ").map(code).join(", ")
  const [, letters] = /letters of (\S+)$/.exec(message) ?? []
  return letters === undefined ? code(placeholder) : `letters of ${code(letters)}`
}

const variableOf = (flag: string): string =>
  code(`RAFTCACHE_${flag.toUpperCase().replaceAll("-", "_")}`)

const row = (...cells: ReadonlyArray<string>): string => `| ${cells.join(" | ")} |`

/** "no limit" and "random for each seed" are no values. */
const isValue = (command: Command, { name, normally }: Flag): boolean =>
  /^\S+$/.test(normally) && Either.isRight(read(command, `--${name}=${normally}`))

const tableOf = (command: Command): string =>
  [
    row("flag", "environment variable", "values", "default", "meaning"),
    row("---", "---", "---", "---", "---"),
    ...flagsOf(command.name).map((flag) =>
      row(
        code(`--${flag.name}`),
        variableOf(flag.name),
        valuesOf(command, flag),
        isValue(command, flag) ? code(flag.normally) : flag.normally,
        flag.meaning
      )
    )
  ].join("\n")

export const flags = (): string =>
  commands.map((command) => `### ${command.title}\n\n${tableOf(command)}`).join("\n\n")

/** Their defaults depend on other flags, or are set after the flags have been read. */
const LATER: ReadonlyArray<string> = ["data", "listen", "seeds"]

/** The differences between `--help` and the code. */
export const problems = (): ReadonlyArray<string> =>
  commands.flatMap((command) => {
    const described = flagsOf(command.name)
    const names = described.map(({ name }) => name)
    const missing = Object.keys(command.spec)
      .filter((name) => !names.includes(name) && !(name in Secrets.spec))
      .map((name) => `raftcache help ${command.name} lacks --${name}`)
    const wrong = described.flatMap((flag) => {
      const { name, normally } = flag
      if (!(name in command.spec)) return [`--help has --${name}, which does not exist`]
      if (LATER.includes(name) || !isValue(command, flag)) return []
      const isDefault = JSON.stringify(read(command, `--${name}=${normally}`)) ===
        JSON.stringify(read(command))
      return isDefault ? [] : [`--help says that --${name} is ${normally} by default`]
    })
    return [...missing, ...wrong]
  })
