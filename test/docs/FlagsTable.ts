/** The tables of flags in both pages on configuration, from the declarations of the flags. */
import { Record } from "effect"
import * as CommandFlags from "../../src/cli/CommandFlags.ts"
import * as Flags from "../../src/cli/Flags.ts"
import * as FlagsHelp from "../../src/cli/FlagsHelp.ts"
import * as NodeHelp from "../../src/cli/NodeHelp.ts"
import type { Flag } from "../../src/live/options/Flag.ts"

const { demo, dev, doctor, importing, operate, recover, restore, sim, wal } = CommandFlags

/** The accepted values, unless the help names them, or stands for some by "the other". */
const valuesOf = ({ help = "", values = [] }: Flag<unknown>): string => {
  const all = typeof values === "string" ? [values] : values
  const named = all.filter((value) => help.includes(value)).length
  const isCovered = named === all.length || (named > 0 && help.includes("and the other"))
  return isCovered ? "" : ` (${all.join(", ")})`
}

const rowsOf = (table: Flags.Table): ReadonlyArray<string> =>
  Object.entries(Flags.byName(table)).flatMap(([name, flag]) => {
    if (flag.help === undefined) return []
    const usage = flag.isSecret === true ? Flags.toVariable(name) : FlagsHelp.usageOf(name, flag)
    return [`|\`${usage}\`|${FlagsHelp.defaultOf(flag) ?? ""}|${flag.help}${valuesOf(flag)}|`]
  })

const tableOf = (parts: Readonly<Record<string, Flags.Table>>): string =>
  [
    "|flag|default|meaning|",
    "|-|-|-|",
    ...Object.entries(parts).flatMap(([title, table]) => [`|**${title}**|`, ...rowsOf(table)])
  ].join("\n")

const others = {
  "status, members, transfer, snapshot, keys, locks, backup, export, reset-time, doctor": operate,
  "doctor, besides these": { wait: doctor.wait, compare: doctor.compare },
  restore,
  "import, besides the flags that reach a node": Record.filter(
    importing as Flags.Table,
    (_, key) => !(key in operate)
  ),
  dev,
  wal,
  recover,
  sim,
  demo
}

export const ofNode = (): string => `## Flags\n\n${tableOf(NodeHelp.sections)}`

export const ofOthers = (): string => tableOf(others)
