/** Converts a state machine with schemas of Effect for its replicas. */
import * as Schemas from "../cache/collections/Schemas.ts"
import * as Definition from "../machine/Definition.ts"

const FROM_EFFECT_3 = "If Effect 3 has written the data, give the schemas the JSON that they had " +
  "there: see docs/upgrades.md#schemas."

export const rulesOf = <State, Command, Answer, Part>(
  definition: Definition.Definition<string, State, Command, Answer, Part>
): Definition.Rules<State, Command, Answer> => ({
  ...Definition.rulesOf(definition, {
    command: Schemas.toStored(definition.command),
    part: Schemas.toStored(definition.part)
  }),
  ifUndecodable: FROM_EFFECT_3
})
