/**
 * `npm start`: builds if need be, and runs `raftcache dev` with the same arguments. npm passes a
 * signal only to the shell that it has started, and the shell of Windows has no `exec`. So the
 * cluster stops by itself when that shell has ended.
 */
const CHECK_MILLIS = 200

const shell = process.ppid
await import("./build.mjs")
if (process.exitCode === undefined) {
  const check = setInterval(() => {
    if (process.ppid !== shell) process.kill(process.pid, "SIGTERM")
  }, CHECK_MILLIS).unref()
  process.argv.splice(2, 0, "dev")
  await import("../dist/main.js")
  // A second signal would end the cluster while it stops.
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => clearInterval(check))
}
