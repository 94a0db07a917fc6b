/**
 * Only the first of a series of edits of a string copies it (store/EditedStrings.ts). A command
 * that may keep the string ends the series. That follows from its description, and not from what it
 * then does, so that the cost of a log entry is predictable.
 */
import type { Words } from "../../contract/Command.ts"
import { indexesOf, namesKeys } from "../../contract/KeyPositions.ts"
import * as Levels from "../../contract/Levels.ts"
import type { Database } from "../store/Database.ts"
import type { DataCommand } from "./DataCommand.ts"

/** Called before each command of an entry. One without keys may keep any string. */
export const endBefore = (command: DataCommand, words: Words, store: Database): void => {
  const { edited, featureLevel } = store
  if (edited.isEmpty || command.edits === true) return
  const isLasting = featureLevel >= Levels.LASTING_EDITS
  if (isLasting && command.sparesEdits === true) return
  if (!namesKeys(command)) return edited.begin()
  edited.endEdits(isLasting ? indexesOf(command, words).map((at) => words[at]!) : words)
}
