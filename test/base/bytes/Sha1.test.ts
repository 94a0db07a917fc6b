import { assert, describe, it } from "@effect/vitest"
import { createHash } from "node:crypto"
import { Sha1, sha1 } from "../../../src/base/bytes/Sha1.ts"

const bytes = String.fromCharCode(...Array.from({ length: 300 }, (_, at) => (at * 167) % 256))

describe("SHA-1", () => {
  it("is that of Node.js at every length of several blocks", () => {
    for (let length = 0; length <= bytes.length; length++) {
      const text = bytes.slice(0, length)
      assert.strictEqual(sha1(text), createHash("sha1").update(text, "latin1").digest("hex"))
    }
  })

  it("does not depend on the pieces in which a text is added", () => {
    for (let cut = 0; cut <= bytes.length; cut++) {
      const pieces = new Sha1().add(bytes.slice(0, cut)).add(bytes.slice(cut))
      assert.strictEqual(pieces.finish(), sha1(bytes))
    }
  })
})
