/** The libraries that Redis 7.0 gives to scripts, beside `redis` and Lua's base library. */
import type { Table } from "../Table.ts"
import { bit } from "./BitLibrary.ts"
import { cjson } from "./JsonLibrary.ts"
import { math } from "./MathLibrary.ts"
import { cmsgpack } from "./MessagePackLibrary.ts"
import { string } from "./StringLibrary.ts"
import { struct } from "./StructLibrary.ts"
import { table } from "./TableLibrary.ts"

/** By the names of their globals. */
export const libraries = { string, table, math, bit, struct, cjson, cmsgpack } satisfies Record<
  string,
  Table
>
