import { describe, expect, it } from "@effect/vitest"
import { fromDisk, ofPeers, ofReceived, ofSnapshot } from "../../../src/node/log/StorageFailure.ts"
import { DiskError } from "../../../src/service/Disk.ts"

describe.each(Object.entries({ fromDisk, ofSnapshot, ofReceived, ofPeers }))("%s", (_, errorOf) => {
  const advice = { space: /Free space|Make room/, inodes: /df -i/, files: /ulimit -n/ }

  it.each(
    [
      ["NoSpace", "Full", ["space"]],
      ["NoInodes", "Full", ["inodes"]],
      ["TooManyFiles", "Failed", ["files"]],
      ["Failed", "Failed", []]
    ] as const
  )("gives only the advice that helps against %s", (reason, reported, expected) => {
    const cause = new DiskError({ operation: "append", file: "a", reason, cause: "why" })
    const error = errorOf("data")(cause)
    const given = Object.entries(advice).filter(([, pattern]) => pattern.test(error.message))
    expect([error.reason, given.map(([what]) => what)]).toEqual([reported, expected])
  })
})
