/** As in Redis, a command that finds its key counts as a use of it, even if it changes nothing. */
import { describe, expect, it } from "vitest"
import type { Key } from "../../../src/contract/Key.ts"
import * as Usage from "../../../src/kv/store/Usage.ts"
import { Replica } from "../types/Replica.ts"

const VALUES = [
  "set s v",
  "set t v ex 9999",
  "hset h f v",
  "sadd e a",
  "xadd x 1-1 f v",
  "xgroup create x g $",
  "copy s s db 1"
]

const usedBy = (line: string): string => {
  const replica = new Replica()
  const { store } = replica
  let millis = 0
  store.ownClock = () => millis
  for (const value of VALUES) replica.run(value)
  millis = 9_000
  replica.run(line)
  const isUsed = (key: string) => Usage.idleSeconds(store.find(key as Key)!.usage, millis) === 0
  return ["s", "t", "h", "e", "x"].filter(isUsed).join(" ")
}

describe("a command that changes nothing", () => {
  it.each([
    ["set s w nx", "s"],
    ["set s w ifeq other", "s"],
    ["set h w get", "h"],
    ["setnx s w", "s"],
    ["msetnx none w s w t w", "s"],
    ["msetex 1 s w nx", "s"],
    ["setbit h 1 1", "h"],
    ["expire t 10 nx", "t"],
    ["persist s", "s"],
    ["rename s s", "s"],
    ["renamenx s h", "s h"],
    ["renamenx none h", ""],
    ["copy s h", "s h"],
    ["move s 1", "s"],
    ["restore s 0 x", "s"],
    ["smove none e a", "e"],
    ["xadd x 1-1 f v", "x"],
    ["xtrim x maxlen 9", "x"],
    ["xdel x 9-9", "x"],
    ["xsetid x 0-1", "x"],
    ["xgroup create x g 0", "x"],
    ["xgroup delconsumer x g none", "x"],
    ["exists s", ""],
    ["ttl t", ""]
  ])("%s uses the keys '%s'", (line, keys) => expect(usedBy(line)).toBe(keys))
})
