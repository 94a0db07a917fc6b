/** The manual's commands must also work on macOS, which has zsh, LibreSSL and the tools of BSD. */
import { expect, it } from "vitest"
import { filesIn, read } from "./Markdown.ts"

/** Each pattern is searched for outside quotes. */
const TRAPS = {
  "zsh passes a comment on as arguments": / #/,
  "zsh refuses a pattern that matches no file": /[?[]|(?<!\/)\*/,
  "zsh takes a colon and a letter after a variable as a modifier": /\$\w+:[a-z]/i,
  "zsh takes a word that begins with = as the name of a command": / =\S/,
  "the command req of LibreSSL cannot sign for a CA": /openssl req .* -CA/,
  "the command req of older LibreSSL has no -addext": /openssl .* -addext/,
  "only the tools of GNU have this option": /\b(xargs -d|sed -i|date -d|stat -c|base64 -w)/
}

const commandsOf = (page: string): ReadonlyArray<string> =>
  [...read(page).matchAll(/^ *```(console|sh)\n([^]*?)^ *```/gm)].flatMap(([, kind, block]) => {
    const lines = block!.replace(/(\\|\||&&)\n/g, " ").split("\n").map((line) => line.trim())
    // A script names its own shell.
    if (kind === "sh") return block!.startsWith("#!") ? [] : lines
    return lines.filter((line) => line.startsWith("$ "))
  })

const commands = ["README.md", ...filesIn("docs", ".md")].flatMap(commandsOf)

it.each(Object.entries(TRAPS))("no command fails because %s", (_, trap) => {
  expect(commands.length).toBeGreaterThan(100)
  expect(commands.filter((line) => trap.test(line.replace(/"[^"]*"|'[^']*'/g, "")))).toEqual([])
})
