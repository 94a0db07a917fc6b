import { assert, describe, it } from "@effect/vitest"
import * as Secrets from "../../src/cli/Secrets.js"

describe("a password file", () => {
  it.each([
    ["# An example of a configuration file\nport 6379\n", /comment/],
    ["port 6379\nrequirepass secret\n", /several lines/],
    ["requirepass secret\n", /configuration of Redis/],
    ["user default on >secret ~* +@all\n", /configuration of Redis/],
    ["REDIS_PASSWORD=secret\n", /a name and a value/],
    ["password: secret\n", /a name and a value/],
    ["ann $scrypt$ln=14,r=8,p=1$c2FsdA==$a2V5\n", /--users/],
    ["-----BEGIN PRIVATE KEY-----\n", /key/],
    [`{ "password": "secret" }`, /JSON/],
    [`"secret"\r\n`, /quotes/],
    ["secret \r\n", /space at the end/],
    ["secret\t", /space at the end/],
    [" secret", /space at the beginning/]
  ])("is doubted if it is %j", (text, doubt) => {
    assert.match(Secrets.doubtAbout(text) ?? "", doubt)
  })

  it.each(["secret", "secret\r\n\r\n", "#8fj{2", "c2VjcmV0cGFzcw==\n", "correct horse battery\n"])(
    "is not doubted if it is %j",
    (text) => assert.isUndefined(Secrets.doubtAbout(text))
  )
})
