/**
 * The settings by which Redis chooses the encodings of values. Tools and test suites change them,
 * so a node accepts and remembers them. They have no effect: a script can read `OBJECT ENCODING`,
 * so its reply must not depend on the settings of a node.
 */
import type { Setting } from "./Settings.ts"
import * as Settings from "./Settings.ts"

const INT_MAX = 2 ** 31 - 1

/** Makes a setting with this name. */
type Kind = typeof Settings.memory

const between = (min: number, max: number | bigint): Kind => (name, get, set) =>
  Settings.integer(name, { min, max }, get, set)

const COUNT = between(0, Settings.INTEGER_MAX)

/** With the defaults of Redis 7.0. */
const SETTINGS: ReadonlyArray<readonly [name: string, kind: Kind, initial: number]> = [
  ["hash-max-listpack-entries", COUNT, 512],
  ["hash-max-listpack-value", Settings.memory, 64],
  ["list-max-listpack-size", between(-INT_MAX - 1, INT_MAX), -2],
  ["list-compress-depth", between(0, INT_MAX), 0],
  ["set-max-intset-entries", COUNT, 512],
  ["zset-max-listpack-entries", COUNT, 128],
  ["zset-max-listpack-value", Settings.memory, 64],
  ["stream-node-max-bytes", Settings.memory, 4_096],
  ["stream-node-max-entries", COUNT, 100]
]

/** The settings of one node. Each with "listpack" in its name has an alias with "ziplist". */
export const make = (): ReadonlyArray<Setting> =>
  SETTINGS.flatMap(([name, kind, initial]) => {
    let value = initial
    const names = new Set([name, name.replace("listpack", "ziplist")])
    return [...names].map((each) => kind(each, () => value, (given) => value = given))
  })
