/** The old rules for types of values, databases, claims and snapshots (OldEntries.test.ts). */
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import { claimOf } from "../../../src/contract/LeaseNames.ts"
import { LEASE_LOST } from "../../../src/contract/replies/ErrorTexts.ts"
import * as TagKeys from "../../../src/contract/TagKeys.ts"
import { EARLIEST_MILLIS, TimeReset } from "../../../src/kv/store/TimeReset.ts"
import type { Rule } from "./Rule.ts"
import { FILL, KEY, LONG, names, TAG } from "./Rule.ts"

export const DATA: Record<string, Rule> = {
  "a hash that has shrunk forgets its order in a snapshot": {
    levels: [5, 6],
    run: (replica) => {
      replica.run(`hset h ${names(513, "f", " v")} last v`, `hdel h ${names(513)}`)
      const loaded = replica.reloaded()
      loaded.send("hset", "h", "a", "v", "b", "v", "c", "v")
      return loaded.send("hkeys", "h")
    },
    results: [["last", "a", "b", "c"], ["last", "a", "c", "b"]]
  },
  "HSCAN has no option NOVALUES": {
    levels: [5, 6],
    run: (replica) => replica.run("hset h a v", "hscan h 0 novalues"),
    results: ["ERR syntax error", ["0", ["a"]]]
  },
  "a script sees a small hash in the order of a scan": {
    levels: [6, 7],
    run: (replica) => {
      replica.run("hset h a v b v c v")
      return replica.eval("return redis.call('hkeys', 'h')")
    },
    results: [["a", "c", "b"], ["a", "b", "c"]]
  },
  "HSCAN divides a small hash into pages": {
    levels: [6, 7],
    run: (replica) => {
      replica.run(`hset h ${names(100, "f", " v")}`)
      return replica.eval("return redis.call('hscan', 'h', 0, 'count', 1)[1] == '0'")
    },
    results: [null, 1]
  },
  "a range by name has only members with the lowest score": {
    levels: [6, 7],
    run: (replica) => replica.run("zadd z 1 a 2 b 3 c", "zremrangebylex z [a [c"),
    results: [1, 3]
  },
  "the lag of a group includes trimmed entries": {
    levels: [6, 7],
    run: (replica) => {
      replica.run("xadd s 1 f v", "xadd s 2 f v", "xadd s 3 f v", "xgroup create s g 0")
      replica.run("xreadgroup group g c count 1 streams s >", "xtrim s maxlen 1")
      return replica.eval("return redis.call('xinfo', 'groups', 's')[1][12]")
    },
    results: [2, 1]
  },
  "COPY knows only database 0": {
    levels: [6, 7],
    run: (replica) => replica.run("set k v", "copy k k db 1"),
    results: ["ERR DB index is out of range", 1]
  },
  "SELECT in a transaction selects nothing": {
    levels: [6, 7],
    run: (replica) => {
      replica.multi("select 1", "set k v")
      return replica.run("get k")
    },
    results: ["v", null]
  },
  "ZRANK has no option": {
    levels: [7, 8],
    run: (replica) => replica.run("zadd z 5 a", "zrank z a withscore"),
    results: ["ERR wrong number of arguments for 'zrank' command", [0, "5"]]
  },
  "XREAD does not know the id +": {
    levels: [7, 8],
    run: (replica) => replica.run("xadd s 1 f v", "xread streams s +"),
    results: [
      "ERR Invalid stream ID specified as stream command argument",
      ["s", [["1-0", ["f", "v"]]]]
    ]
  },
  "DUMP does not compress": {
    levels: [7, 8],
    limits: { repliedBytes: 100 },
    run: (replica) => String(replica.run(`set k ${LONG}`, "dump k")).startsWith("ERR"),
    results: [true, false]
  },
  "the deletion of a tag is not noted": {
    levels: [7, 8],
    run: (replica) => {
      const token = replica.claim(1)
      replica.run(`del ${TAG}`)
      return replica.store.leases.deletedTags.hasSince(TAG, token, replica.featureLevel)
    },
    results: [false, true]
  },
  "the deletion of a tag leaves its wildcards": {
    levels: [11, 12],
    run: (replica) => {
      replica.apply({ ...FILL, tags: [TagKeys.ANY], token: replica.claim(1) })
      replica.run(`del ${TAG}`)
      return replica.store.find(TagKeys.ANY) !== undefined
    },
    results: [true, false]
  },
  "implicit tags share their slots with other tags": {
    levels: [11, 12],
    run: (replica) => {
      const token = replica.claim(1)
      const words = Array.from({ length: 5_000 }, (_, at) => TagKeys.ofKey(`${at}` as Key))
      replica.apply({ _tag: "Call", words: Command.words("del", ...words) })
      const tags = Array.from({ length: 500 }, (_, at) => `${TAG}${at}` as Key)
      return replica.apply({ ...FILL, tags, token })
    },
    results: [LEASE_LOST, "OK"]
  },
  "a claim cannot be filled with tags after the level of implicit tags is reached": {
    levels: [11, 12],
    run: (replica) => {
      const token = replica.claim(1)
      replica.featureLevel = 12
      return replica.apply({ ...FILL, token })
    },
    results: [LEASE_LOST, "OK"]
  },
  "a claim cannot be filled with tags after the level is raised": {
    levels: [7, 8],
    run: (replica) => {
      const token = replica.claim(1)
      replica.featureLevel = 11
      return replica.apply({ ...FILL, token })
    },
    results: [LEASE_LOST, "OK"]
  },
  "the leader does not set the log's time back": {
    levels: [7, 8],
    run: (replica) => {
      replica.apply({ _tag: "Time", millis: EARLIEST_MILLIS + 1 })
      return new TimeReset(replica.store).dueMillis(0, EARLIEST_MILLIS) < Infinity
    },
    results: [false, true]
  },
  "a fill ends younger claims": {
    levels: [9, 10],
    run: (replica) => {
      const [token, younger] = [replica.claim(1), replica.claim(2)]
      replica.apply({ ...FILL, token })
      return replica.store.leases.isHeld(claimOf(KEY), younger)
    },
    results: [false, true]
  },
  "a snapshot keeps the old sizes of keys": {
    levels: [2, 3],
    run: (replica) => {
      replica.run("set k v")
      return replica.reloaded().store.usedBytes
    },
    results: [337, 50]
  }
}
