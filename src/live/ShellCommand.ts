/**
 * Writes a command that the user can copy into a shell. On Windows, a process cannot tell which
 * shell that is: each inherits the variables of the others, and npm runs its scripts with cmd.exe.
 */

/** A text must be `PLAIN`. */
type Variable = readonly [name: string, value: number | string]

interface Shell {
  readonly quote: (word: string) => string
  /** Sets the variable for this command only. Otherwise it would change later commands, too. */
  readonly set: (variable: Variable, command: string) => string
}

const POSIX: Shell = {
  quote: (word) => `'${word.replaceAll("'", "'\\''")}'`,
  set: ([name, value], command) => `${name}=${value} ${command}`
}

const OF_WINDOWS: Readonly<Record<string, Shell>> = {
  "PowerShell": {
    quote: (word) => `'${word.replaceAll("'", "''")}'`,
    set: ([name, value], command) =>
      `$env:${name}=${JSON.stringify(value)}; ${command}; $env:${name}=$null`
  },
  "cmd.exe": {
    quote: (word) => `"${word}"`,
    set: ([name, value], command) => `set "${name}=${value}" & ${command} & set "${name}="`
  },
  "Git Bash": POSIX
}

/** A word that needs no quotes in any shell. */
const PLAIN = /^(?!=)[\p{L}\p{N}_./:=+-]+$/u

/** The characters that Bash or PowerShell interpret between double quotes. */
const INTERPRETED = /[$!\u0060]/

/** One line, or one for each shell of Windows, below its name, if they differ. */
export const of = (words: ReadonlyArray<string>, variable?: Variable): string => {
  const isWindows = process.platform === "win32"
  const lineFor = ({ quote, set }: Shell): string => {
    const command = words.map((given) => {
      // Bash drops backslashes, and Node.js accepts slashes in their place.
      const word = isWindows ? given.replaceAll("\\", "/") : given
      if (PLAIN.test(word)) return word
      return isWindows && !INTERPRETED.test(word) ? `"${word}"` : quote(word)
    }).join(" ")
    return variable === undefined ? command : set(variable, command)
  }
  const shells = isWindows ? Object.entries(OF_WINDOWS) : []
  return shells.every(([, shell]) => lineFor(shell) === lineFor(POSIX))
    ? lineFor(POSIX)
    : shells.map(([name, shell]) => `in ${name}:\n    ${lineFor(shell)}`).join("\n  ")
}
