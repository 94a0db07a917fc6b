/** Bun and Deno have most modules of Node.js, but not the internals on which some of them rest. */

const { bun, deno } = process.versions

/** The name of the runtime, unless it is Node.js. */
export const other: string | undefined = bun !== undefined
  ? "Bun"
  : deno !== undefined
  ? "Deno"
  : undefined
