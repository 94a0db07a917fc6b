/** The commands of this file. */
import type { DataCommand } from "./DataCommand.js"

export const commands: ReadonlyArray<DataCommand> = []
