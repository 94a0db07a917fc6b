/** Gives a program its own network, mounts and processes, which all end with the program. */
import { spawnSync } from "node:child_process"

const NAMESPACES = ["--user", "--map-root-user", "--net", "--mount", "--pid", "--fork"]

/** The arguments of `unshare` before the program. */
export const unshare = [...NAMESPACES, "--kill-child", "--mount-proc"]

export const isPermitted = () =>
  spawnSync("unshare", [...unshare, "ip", "link", "add", "b0", "type", "bridge"]).status === 0
