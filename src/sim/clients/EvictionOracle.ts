/**
 * Checks that `noeviction` evicts only the keys of the loading caches (LoadProgram.ts) and those
 * that the `--evictable` of some node names, and counts the values that the leader has shed.
 * LoadOracle.ts checks that no invalidation is undone.
 */
import * as Pattern from "../../base/bytes/Pattern.ts"
import * as Command from "../../contract/Command.ts"
import { stores } from "../../contract/LeaseCommand.ts"
import { isImplicit } from "../../contract/TagKeys.ts"
import type { World } from "../engine/World.ts"
import { LARGE_KEY, LISTED_KEYS } from "../faults/SwarmGivingWay.ts"
import type { Applied } from "../oracles/History.ts"
import { PAGES, ROWS, TAGS } from "./LoadSettings.ts"

const EVICTABLE: ReadonlyArray<string> = [...ROWS, ...PAGES, ...TAGS, LARGE_KEY]

const hasShedValue = (command: Command.Command | undefined): boolean =>
  command?._tag === "Once"
    ? hasShedValue(Command.decode(command.command))
    : command?._tag === "Batch" &&
      command.commands.some((each) => stores(each) && each.value.length === 0)

export const checkEnd = (world: World, log: ReadonlyArray<Applied>): void => {
  const { memory } = world.scenario
  if (memory.length === 0 || memory.some(({ policy }) => policy !== "noeviction")) return
  const patterns = memory.flatMap(({ evictable = [] }) => evictable)
  const listed = LISTED_KEYS.filter((key) => patterns.some((each) => Pattern.isMatch(each, key)))
  for (const { command: bytes, index } of log) {
    const command = Command.decode(bytes)
    if (hasShedValue(command)) world.marks.hit("value of cached shed")
    if (command?._tag !== "Memory") continue
    const others = command.evicted.filter(({ key }) => !EVICTABLE.includes(key) && !isImplicit(key))
    if (others.length > 0) world.marks.hit("key of --evictable evicted")
    const kept = others.find(({ key }) => !listed.includes(key))
    if (kept === undefined) continue
    world.violate("only-cached-evicted", `entry ${index} evicts ${kept.key} under noeviction`)
  }
}
