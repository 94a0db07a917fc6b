import { execFile } from "node:child_process"

/** Runs a script of Node.js. Not synchronous: Vitest fails a worker that is silent for a minute. */
export const runScript = (cwd: string, script: string, words: ReadonlyArray<string>) =>
  new Promise<{ status: number | null; stdout: string; stderr: string }>((resolve) => {
    const child = execFile(
      process.execPath,
      [script, ...words],
      { cwd },
      (_, stdout, stderr) => resolve({ status: child.exitCode, stdout, stderr })
    )
  })
