/** All commands on streams: https://redis.io/docs/latest/commands/?group=stream. */
import * as Levels from "../../../../contract/Levels.ts"
import type { DataCommand } from "../../../commands/DataCommand.ts"
import * as ClaimCommands from "./ClaimCommands.ts"
import * as DeliveryCommands from "./DeliveryCommands.ts"
import * as GroupCommands from "./GroupCommands.ts"
import * as InfoCommands from "./InfoCommands.ts"
import * as PendingCommand from "./PendingCommand.ts"
import * as StreamReads from "./StreamReads.ts"
import * as StreamWrites from "./StreamWrites.ts"

export const commands: ReadonlyArray<DataCommand> = [
  ...StreamWrites.commands,
  ...StreamReads.commands,
  ...GroupCommands.commands,
  ...DeliveryCommands.commands,
  ...PendingCommand.commands,
  ...ClaimCommands.commands,
  ...InfoCommands.commands
].map((command) => ({ ...command, featureLevel: Levels.DATA_TYPES }))
