import { test } from "node:test"
import * as payments from "./Payments.mjs"
import suite from "./Suite.cjs"

suite(test, 2, payments)
