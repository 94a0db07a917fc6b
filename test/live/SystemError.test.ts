import { assert, describe, it } from "@effect/vitest"
import * as SystemError from "../../src/live/SystemError.ts"
import type { DiskError } from "../../src/service/Disk.ts"

describe("an error of the operating system", () => {
  it.each<[string | undefined, DiskError["reason"]]>([
    ["ENOENT", "NotFound"],
    ["ENOTDIR", "NotFolder"],
    ["EEXIST", "NotFolder"],
    ["EMFILE", "TooManyFiles"],
    ["ENFILE", "TooManyFiles"],
    ["ENOSPC", "NoSpace"],
    ["EDQUOT", "NoSpace"],
    ["EROFS", "ReadOnly"],
    ["EACCES", "ReadOnly"],
    ["EPERM", "ReadOnly"],
    ["EIO", "Failed"],
    [undefined, "Failed"]
  ])("%s is reported as %s", (code, reason) => {
    const cause = Object.assign(new Error("from the system"), { code })
    assert.deepInclude(SystemError.toDisk("append", "a", cause), {
      operation: "append",
      file: "a",
      reason,
      cause
    })
  })

  it("of another kind is reported as Failed", () => {
    assert.strictEqual(SystemError.toDisk("read", "a", "what?").reason, "Failed")
  })
})
