/** The commands of this file. */
import type { DataCommand } from "../commands/DataCommand.js"

export const commands: ReadonlyArray<DataCommand> = []
