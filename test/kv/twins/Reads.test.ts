import { expect, it } from "vitest"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import { failureOf } from "./Twins.ts"

it("XINFO CONSUMERS shows the idle times of one moment, although it runs in steps", () => {
  const requests = ["create k g 0 mkstream", "createconsumer k g a", "createconsumer k g b"]
    .map((each) => ["xgroup", ...each.split(" ")])
  const events = [
    { _tag: "Calls", database: 0, requests },
    { _tag: "Read", database: 0, request: ["xinfo", "consumers", "k", "g"], millis: 0 },
    { _tag: "Time", millis: 1_000 }
  ] as const
  expect(failureOf({ layout: Layout.small, level: NEWEST, events })).toBeUndefined()
})
