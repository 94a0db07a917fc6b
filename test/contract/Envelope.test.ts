import { expect, it } from "vitest"
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import * as Envelope from "../../src/contract/Envelope.ts"

const headOf = (line: string) => Envelope.headIn(Latin1.encode(line))

const TOKENS = ["7", "0", "120", "07", "-1", "1.5", "1e3", "", "7 ", `"7,8"`, "7,8", "9".repeat(25)]

const LINES = [
  ...TOKENS.map((token) => `[1,"json",0,null,"p:",${token}]\n1`),
  `[1,"json",0,null,"p:",7]`,
  `[1,"json",0,null,"p:",7\n`,
  `[1,"json",0,null,"p:",`,
  `[1,"json",0,null,"p:"]\n1`,
  `[1,"json",0,null,7]\n1`,
  `[1,"json",0,null,"p:","7,8]\n1`,
  `[1,"json",0,null,"p:",7,9]\n1`,
  `[1,"json",0,null]\n1`,
  `[1,"json",0,null,"q:",7]\n1`,
  `[1,"json",5,null,"p:",7]\n1`,
  `[1,"json",0,["a"],"p:",7]\n1`,
  `[1,"json",0,["b"],"p:",7]\n1`
]

it("the head of a value does not depend on the value that was read before", () => {
  const afterUnrelated = (...lines: Array<string>) =>
    [`[1,"unrelated",0,null,"",1]\n`, ...lines].map(headOf).at(-1)
  for (const before of LINES) {
    for (const line of LINES) {
      expect([before, line, afterUnrelated(before, line)])
        .toEqual([before, line, afterUnrelated(line)])
    }
  }
})
