import { test } from "vitest"
import * as payments from "./Payments.mjs"
import suite from "./Suite.cjs"

suite((name, run) => test(`${name}`, run, 600_000), 50, payments)
