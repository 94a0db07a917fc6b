/** Tells an operator which process a client runs in. */
import { hostname } from "node:os"
import * as Runtime from "./Runtime.ts"

/** Deno asks for a further permission before it tells the host name. */
export const make = (): string => `${Runtime.other === "Deno" ? "deno" : hostname()}-${process.pid}`
