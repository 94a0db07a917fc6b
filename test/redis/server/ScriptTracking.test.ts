import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { sha1 } from "../../../src/base/bytes/Sha1.ts"
import { serve } from "../FakeServer.ts"
import { request } from "../RawClient.ts"

const SCRIPT = "return(redis.call('get','price'))"
const LIBRARY = "#!lua name=shop\nredis.register_function{function_name='price', " +
  `callback=function() ${SCRIPT} end, flags={'no-writes'}}`
const MANY = "for\ti=1,99\tdo\tredis.call('get',string.rep('k',20000)..i)end"
const [ON, READ] = ["CLIENT TRACKING ON", `EVAL_RO ${SCRIPT} 0`]

describe("the change of a key that a script has not declared", () => {
  for (
    const [lines, invalidated] of [
      [`${ON}; ${READ}`, "price"],
      [`${ON}; EVAL ${SCRIPT} 0`, "price"],
      [`${ON}; EVALSHA_RO ${sha1(SCRIPT)} 0`, "price"],
      [`${ON}; FCALL_RO price 0`, "price"],
      [`${ON}; ${READ}; EVAL_RO return 0`, "price"],
      [`${ON}; MULTI; EVAL_RO return 0; ${READ}; EXEC`, "price"],
      [`MULTI; ${ON}; ${READ}; EXEC`, "price"],
      [`${ON} OPTIN; CLIENT CACHING YES; ${READ}`, "price"],
      [`${ON} OPTIN; ${READ}`, "nothing"],
      [`${ON} OPTOUT; CLIENT CACHING NO; EVAL_RO ${MANY} 0`, "nothing"],
      [`${READ}; ${ON}; EVAL_RO return 0`, "nothing"],
      [`${ON}; EVAL_RO ${MANY} 0`, "all"]
    ] as const
  ) {
    it.live(`invalidates ${invalidated} after ${lines}`, () =>
      Effect.gen(function*() {
        const { ask, connect } = yield* serve()
        const client = yield* connect
        const say = (text: string, mark: string) => {
          const all = `${text}; PING ${mark}`.split("; ")
          client.send(all.map((line) => request(...line.split(" "))).join(""))
          return Effect.promise(() => client.until((heard) => heard.includes(mark)))
        }
        yield* ask("SCRIPT", "LOAD", SCRIPT)
        yield* ask("FUNCTION", "LOAD", LIBRARY)
        expect(yield* say(`HELLO 3; ${lines}`, "first")).not.toMatch(/^-/m)
        yield* ask("SET", "price", "4")
        const pushes = (yield* say("PING", "second")).matchAll(
          /invalidate\s+(?:_|\S+\s+\S+\s+(\w+))/g
        )
        expect([...pushes].map(([, key = "all"]) => key).join() || "nothing").toBe(invalidated)
      }))
  }
})
