/**
 * The requests of simulated clients in the application "types". They are generated from the syntax
 * of each command, so a new command is tested as soon as it is in kv/CommandTable.ts.
 */
import * as Command from "../../contract/Command.ts"
import { reword } from "../../contract/LoggedRequest.ts"
import type { DataCommand } from "../../kv/commands/DataCommand.ts"
import type { Argument } from "../../kv/commands/Syntax.ts"
import * as CommandTable from "../../kv/CommandTable.ts"
import type { Draw } from "../Application.ts"
import type { Make, Word } from "../cache/CacheDraws.ts"
import { oneOf, weighted } from "../cache/CacheDraws.ts"
import { drawAll, isDangerous, predictable } from "../cache/DescribedRequests.ts"
import * as ScriptRequests from "./ScriptRequests.ts"
import { keysFor, NEXT_NUMBER, NUMBERED_STREAM, wordFor } from "./TypesWords.ts"

type MakeWords = (id: number, draw: Draw) => Command.Words

/** The arguments that say how often another one is repeated. */
const COUNTS: ReadonlyArray<string> = ["numkeys", "numfields"]

/**
 * All repeated arguments of a request are repeated equally often, as the keys and weights of ZUNION
 * must be. `wordOf` may replace the word that was drawn for an argument.
 */
export const described =
  (
    command: DataCommand,
    mostTimes = 3,
    wordOf = (_: Argument, word: Word): Word => word
  ): MakeWords =>
  (id, draw) => {
    const key = keysFor(command, draw)
    const times = 1 + draw(mostTimes)
    let nth = 0
    const drawn = drawAll(command.arguments, draw, (argument) => {
      if (COUNTS.includes(argument.name)) return String(times)
      const word = argument.type === "key" ? key(draw) : wordFor(command, argument)(draw, id, nth++)
      return wordOf(argument, word)
    }, () => times)
    const isNumbered = command.name === "xadd" && drawn[0]!.word === NUMBERED_STREAM
    const words = drawn.map(({ word }) => isNumbered && word === "*" ? NEXT_NUMBER : word)
    return Command.words(...command.name.split("|"), ...words)
  }

const anyOf = (choices: ReadonlyArray<MakeWords>): MakeWords => {
  const choose = oneOf(...choices)
  return (id, draw) => choose(draw)(id, draw)
}

const where = (isWanted: (command: DataCommand) => boolean, mostTimes?: number) =>
  predictable.filter(isWanted).map((command) => described(command, mostTimes))

const TYPES: ReadonlyArray<DataCommand["group"]> = ["list", "set", "sorted-set", "stream"]

/**
 * Commands that add items. Most writes remove something, so these commands are drawn often enough
 * for values to grow all the same.
 */
const ADDING: ReadonlyArray<string> = "rpush sadd zadd geoadd xadd hset xgroup|create".split(" ")

const choices: ReadonlyArray<readonly [weight: number, ReadonlyArray<MakeWords>]> = [
  [20, where(({ name }) => ADDING.includes(name), 8)],
  [18, where(({ group, kind }) => TYPES.includes(group) && kind !== "Read")],
  [18, where(({ group, kind }) => TYPES.includes(group) && kind === "Read")],
  [4, where((command) => command.group === "generic" && !isDangerous(command))],
  [1, where(({ name }) => name.startsWith("sort"))],
  [3, where(({ group }) => group === "hash")],
  [1, where(({ name }) => ["move", "restore", "swapdb"].includes(name))],
  [3, where(({ group }) => group === "geo" || group === "hyperloglog")],
  [1, where(({ group }) => !TYPES.includes(group) && group !== "scripting")]
]

const drawCall = weighted(
  ...choices.flatMap(([weight, each]) => each.length === 0 ? [] : [[weight, anyOf(each)] as const])
)

/** Any command on data, as a client sends it. */
const someCommand: MakeWords = (id, draw) => drawCall(draw)(id, draw)

/** Any command on data or on scripts, as the node that receives it puts it into the log. */
const someCall: MakeWords = (id, draw) => {
  const words = someCommand(id, draw)
  if (draw(5) === 4) return ScriptRequests.around(words, draw)
  return reword(CommandTable.find(words)!, words)
}

const settingsOf = (
  calls: ReadonlyArray<Command.Words>,
  draw: Draw
): Command.ScriptSettings | undefined =>
  calls.some((words) => CommandTable.find(words)?.group === "scripting")
    ? ScriptRequests.drawSettings(draw)
    : undefined

/** Mostly 0, so that requests meet. MOVE and SWAPDB name the same three. */
const drawDatabase = weighted([8, 0], [2, 1], [1, 2])

const single: Make = (id, draw) => {
  const words = someCall(id, draw)
  const settings = settingsOf([words], draw)
  return {
    kind: CommandTable.find(words)?.kind === "Read" ? "read" : "write",
    bytes: Command.encode({ _tag: "Call", words, settings, database: drawDatabase(draw) })
  }
}

const select: MakeWords = (_, draw) => Command.words("select", String(drawDatabase(draw)))

const transaction: Make = (id, draw) => {
  const call = () => (draw(8) === 7 ? select : someCall)(id, draw)
  const calls = Array.from({ length: 2 + draw(4) }, call)
  const [settings, database] = [settingsOf(calls, draw), drawDatabase(draw)]
  return {
    kind: "write",
    bytes: Command.encode({ _tag: "Transaction", watched: [], calls, settings, database })
  }
}

const drawMake = weighted([11, single], [1, transaction])

export const draw: Make = (id, draw) => drawMake(draw)(id, draw)
