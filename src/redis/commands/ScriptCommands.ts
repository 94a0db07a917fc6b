/** SCRIPT. Its subcommands go through the log (kv/scripts/ScriptCommands.ts). */
import * as CommandTable from "../../kv/CommandTable.js"
import * as EncodedReply from "../../kv/replies/EncodedReply.js"
import { NOT_BUSY } from "../../kv/scripts/ScriptCommands.js"
import { Store } from "../../kv/store/Store.js"
import { container } from "./Command.js"
import type { RedisCommand, Run, Write } from "./Command.js"
import { subcommandsOf } from "./DataCommands.js"

/** Below the feature level of scripts there are none, so an empty store has the right reply. */
const withoutScripts: Run = (words, reply) =>
  CommandTable.find(words)!.run(words, {
    store: new Store(),
    index: 0,
    featureLevel: Infinity,
    reply,
    draw: 0
  })

/** Older versions answer these too, so they must work during a rolling upgrade. */
const ALWAYS_ANSWERED = ["script|exists", "script|flush", "script|kill"]

/**
 * The entry of SCRIPT KILL always replies OK, because a replica that has loaded a snapshot does not
 * know whether it has ended a script. This node has applied the entries before it.
 */
const answerOfKill: Write["answerOf"] = ({ answer, index }, { store }) =>
  store.trials.lastKillIndex >= index ? answer : EncodedReply.error(NOT_BUSY)

const logged = subcommandsOf("script").map((command): RedisCommand => ({
  ...command,
  ...ALWAYS_ANSWERED.includes(command.name) &&
    { belowLevel: { ...command, kind: "Local", run: withoutScripts } },
  ...command.name === "script|kill" && { answerOf: answerOfKill }
}))

export const commands: ReadonlyArray<RedisCommand> = [
  container({
    name: "script",
    group: "scripting",
    since: "2.6.0",
    helpSince: "5.0.0",
    summary: "Manages scripts in Lua."
  }, logged)
]
