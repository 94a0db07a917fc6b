import { describe, expect, it, vi } from "@effect/vitest"
import { totalmem } from "node:os"
import * as MachineMemory from "../../../src/live/memory/MachineMemory.ts"

const NONE = "9223372036854771712"

/** `files` are below /sys/fs/cgroup. `ofRuntime` is what Node.js reports. */
const detect = (groups: string, files: Record<string, string>, ofRuntime = 0, given?: number) => {
  using _ = vi.spyOn(process, "constrainedMemory").mockReturnValue(ofRuntime)
  const read = (path: string) =>
    path === "/proc/self/cgroup" ? groups : files[path.replace("/sys/fs/cgroup/", "")] ?? ""
  return MachineMemory.of(given, read)
}

describe("the memory of a process", () => {
  it("is the hard limit of version 1, and not its reservation", () => {
    const files = {
      "memory/memory.limit_in_bytes": "4000\n",
      "memory/memory.soft_limit_in_bytes": "256\n"
    }
    expect(detect("5:cpu:/\n4:memory:/docker/a\n0::/", files, 256))
      .toEqual({ bytes: 4_000, source: "/sys/fs/cgroup/memory/memory.limit_in_bytes" })
    expect(detect("4:memory:/", { ...files, "memory/memory.limit_in_bytes": NONE }, 256).bytes)
      .toBe(totalmem())
  })

  it.each<[string, Record<string, string>]>([
    ["4:cpu,memory:/a/b", { "memory/a/memory.limit_in_bytes": "700" }],
    ["4:memory:/a/b", { "memory/memory.stat": "rss 1\nhierarchical_memory_limit 700\n" }],
    ["0::/a/b", { "a/b/memory.max": "900", "a/b/memory.high": "700", "a/b/memory.low": "1" }],
    ["0::/a/b", { "a/b/memory.max": "700", "a/b/memory.high": "max", "a/memory.max": "max" }],
    ["0::/a/b", { "a/b/memory.max": "max", "a/memory.high": "700", "a/c/memory.max": "1" }],
    ["0::/", { "memory.max": "700" }]
  ])("is the lowest limit of the group %s and its parents", (groups, files) => {
    expect(detect(groups, files).bytes).toBe(700)
  })

  it("is what the runtime or the machine reports if no file tells", () => {
    expect([detect("", {}, 700).bytes, detect("", {}).bytes]).toEqual([700, totalmem()])
  })

  it("is what the option says, also beyond a limit", () => {
    expect(detect("0::/", { "memory.max": "700" }, 700, 900))
      .toEqual({ bytes: 900, source: MachineMemory.OPTION })
  })
})
