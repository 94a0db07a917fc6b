/**
 * The `raftcache` program. Help and version are printed here, before the commands are loaded.
 */
import { join } from "node:path"
import * as Version from "./live/Version.js"

/** The exit code that a shell reports for a program that was ended by SIGPIPE. */
const OUTPUT_CLOSED = 141

// Exit without a message when the output is closed, as in `raftcache sim | head`. Other
// programs are ended by SIGPIPE then, but Node.js ignores that signal.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error
  process.exit(OUTPUT_CLOSED)
})

const argv = process.argv.slice(2)
const asks = (...words: ReadonlyArray<string>): boolean => argv.some((word) => words.includes(word))

if (asks("--help", "-h") || argv[0] === "help") {
  const Help = await import("./cli/Help.js")
  const manual = join(import.meta.dirname, "../docs")
  process.stdout.write(
    `${Help.of(argv)}\nThe manual is in ${manual}\n`
  )
} else if (asks("--version", "-v")) {
  process.stdout.write(`${Version.VERSION}\n`)
  // Other programs take -v for "verbose".
  if (argv.length > 1) {
    process.stderr.write(
      "raftcache: the other arguments are ignored, because -v and --version only print the " +
        "version. Leave that flag out to run the command\n"
    )
  }
} else {
  const { run } = await import("./cli/Program.js")
  run(argv)
}
