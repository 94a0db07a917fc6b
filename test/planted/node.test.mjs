import assert from "node:assert/strict"
import { test } from "node:test"
import { simulate } from "raftcache/promise/testing"
import * as payments from "./Payments.mjs"
import suite from "./Suite.cjs"

suite(test, 2, payments)

test("an exit that was taken before the run ends only the simulated process", async () => {
  const { exit } = process
  await assert.rejects(simulate({}, ({ on }) => on("web", () => exit(3))), /web has ended/)
})
