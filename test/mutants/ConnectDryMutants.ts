/** Bugs in the dry runs of `connect` (docs/adr/0057-dry-runs.md). */
import type { Mutant } from "./Mutant.ts"

const CLIENT = "connect/client/Writes.ts"
const SERVER = "connect/server/DryWrites.ts"

/** With a `name`, that test finds the bug instead of the simulator. */
const own = (
  id: string,
  title: string,
  [file, find, replace]: readonly [file: string, find: string, replace: string],
  name?: string
): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "clients",
  file,
  find,
  replace,
  ...name !== undefined && { test: { file: "connect/DryWrites.test.ts", name } }
})

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "HC01",
    "A second copy of a write may get a dry answer",
    [CLIENT, " && copies === 1", ""],
    "a write is not tried again, because its first copy may have changed the key"
  ),
  own("HC02", "A held write is answered before its confirmation", [
    SERVER,
    "      confirmation: undefined\n",
    "      confirmation: { _tag: \"Readable\" }\n"
  ]),
  own("HC03", "A client accepts a dry answer that a later write has crossed", [
    CLIENT,
    " || !isRecalled) return",
    " || true) return"
  ]),
  own(
    "HC04",
    "A node recalls an earlier write, whose number the client has used again",
    [SERVER, "    this.release()\n    this.#answered = undefined\n", "    this.release()\n"],
    "recalls no write but the last one"
  ),
  own(
    "HC10",
    "A client that only polls lets its row expire",
    ["connect/client/Session.ts", "< this.#deps.idleMillis / 2", "< Infinity"],
    "is logged now and then, so that a client which only polls keeps its row"
  ),
  own(
    "HC05",
    "A dry write counts as a renewal of the row",
    [CLIENT, "if (this.#noneWaits) write.wasDry?.()", ""],
    "does not count as a renewal of the row, so that a lost reply leaves no doubt"
  ),
  own(
    "HC06",
    "A held write gets a new deadline when it enters the log",
    [SERVER, "toldOf(outcome)), held)", "toldOf(outcome)))"],
    "keeps its deadline while it waits for the log"
  ),
  own(
    "HC07",
    "A write whose caller has stopped waiting runs again after its dry answer",
    [CLIENT, " && !write.isAbandoned", ""],
    "that crosses a dry answer does not run it again if its caller has stopped waiting"
  ),
  own(
    "HC08",
    "A dry run of `connect` goes by the log's clock",
    [SERVER, "held.confirmation.nowMillis)", "0)"],
    "enters the log if it meets an overdue key (1)"
  ),
  own(
    "HC09",
    "Every dry run of `connect` draws the same number",
    [SERVER, "(store.draw(PLACES) + store.index) % PLACES", "0"],
    "is not skewed for a script that only draws"
  )
]
