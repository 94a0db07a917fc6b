/** All commands on sorted sets: https://redis.io/docs/latest/commands/?group=sorted-set. */
import * as Levels from "../../../../contract/Levels.js"
import type { DataCommand } from "../../../commands/DataCommand.js"
import * as AlgebraCommands from "./AlgebraCommands.js"
import * as MemberCommands from "./MemberCommands.js"
import * as PopCommands from "./PopCommands.js"
import * as RangeCommands from "./RangeCommands.js"

export const commands: ReadonlyArray<DataCommand> = [
  ...MemberCommands.commands,
  ...RangeCommands.commands,
  ...PopCommands.commands,
  ...AlgebraCommands.commands
].map((command) => ({ ...command, featureLevel: Levels.DATA_TYPES }))
