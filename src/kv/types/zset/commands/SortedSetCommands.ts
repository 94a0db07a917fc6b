/** All commands on sorted sets: https://redis.io/docs/latest/commands/?group=sorted-set. */
import * as Levels from "../../../../contract/Levels.ts"
import type { DataCommand } from "../../../commands/DataCommand.ts"
import * as AlgebraCommands from "./AlgebraCommands.ts"
import * as MemberCommands from "./MemberCommands.ts"
import * as PopCommands from "./PopCommands.ts"
import * as RangeCommands from "./RangeCommands.ts"

export const commands: ReadonlyArray<DataCommand> = [
  ...MemberCommands.commands,
  ...RangeCommands.commands,
  ...PopCommands.commands,
  ...AlgebraCommands.commands
].map((command) => ({ ...command, featureLevel: Levels.DATA_TYPES }))
