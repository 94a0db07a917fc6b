/**
 * The programs besides Node.js that some tests need. Such a test is skipped without its program,
 * and the run ends with a list of what is missing (`globalSetup` in vitest.config.ts).
 */
import { spawnSync } from "node:child_process"
import { existsSync } from "node:fs"
import { delimiter, join } from "node:path"

const TESTED_WITH = {
  "redis-server": "import, export and RDB files",
  "redis-server 7.0.15": "replies, which are compared with those of Redis",
  "redis-cli": "that client",
  "redis-benchmark": "that client",
  "openssl": "TLS",
  "flock": "locks on file systems without sockets",
  "busybox": "the scripts in deploy under BusyBox",
  "zsh": "the manual's commands in that shell",
  "chromium": "pages in a browser",
  "prometheus": "scraping by Prometheus",
  "promtool": "the syntax of metrics, and the alerts",
  "systemd-analyze": "the unit for systemd"
}

export type Name = keyof typeof TESTED_WITH

export const isInstalled = (name: Name): boolean => {
  const [program, version] = name.split(" ") as [string, string?]
  const folders = process.env["PATH"]?.split(delimiter) ?? []
  if (!folders.some((folder) => existsSync(join(folder, program)))) return false
  return version === undefined ||
    String(spawnSync(program, ["--version"]).stdout).includes(`v=${version} `)
}

export const teardown = (): void => {
  for (const [name, what] of Object.entries(TESTED_WITH)) {
    if (!isInstalled(name as Name)) console.warn(`SKIPPED without ${name}: the tests of ${what}`)
  }
}
