/** All commands on streams: https://redis.io/docs/latest/commands/?group=stream. */
import * as Levels from "../../../../contract/Levels.js"
import type { DataCommand } from "../../../commands/DataCommand.js"
import * as ClaimCommands from "./ClaimCommands.js"
import * as DeliveryCommands from "./DeliveryCommands.js"
import * as GroupCommands from "./GroupCommands.js"
import * as InfoCommands from "./InfoCommands.js"
import * as PendingCommand from "./PendingCommand.js"
import * as StreamReads from "./StreamReads.js"
import * as StreamWrites from "./StreamWrites.js"

export const commands: ReadonlyArray<DataCommand> = [
  ...StreamWrites.commands,
  ...StreamReads.commands,
  ...GroupCommands.commands,
  ...DeliveryCommands.commands,
  ...PendingCommand.commands,
  ...ClaimCommands.commands,
  ...InfoCommands.commands
].map((command) => ({ ...command, featureLevel: Levels.DATA_TYPES }))
