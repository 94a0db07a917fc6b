import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import * as Secrets from "../../src/cli/Secrets.ts"

/** The password or the refusal, and the warnings. */
const read = (text: string, protects: boolean) => {
  const warnings: Array<string> = []
  const outcome = Secrets.passwordIn(text, "FILE", protects).pipe(
    Effect.catch(({ message }) => Effect.succeed(`refused: ${message}`)),
    Effect.provide(Logger.layer([Logger.make(({ message }) => warnings.push(String(message)))])),
    Effect.runSync
  )
  return { outcome, warnings: warnings.join() }
}

const firstLineOf = (text: string): string => text.split(/\r?\n/)[0]!

describe("a password file", () => {
  it.each([
    ["# An example of a configuration file\nport 6379\n", /comment/],
    ["#\n# The password of the cache\n#\nsecret\n", /comment/],
    ["port 6379\nrequirepass secret\n", /several lines/],
    [`"name"\n\nsecret\n`, /several lines/],
    ["requirepass secret\n", /configuration of Redis/],
    ["user default on >secret ~* +@all\n", /configuration of Redis/],
    ["REDIS_PASSWORD=secret\n", /a name and a value/],
    ["REDIS_PASSWORD=\n", /a name and a value/],
    ["password: secret\n", /a name and a value/],
    ["ann $scrypt$ln=14,r=8,p=1$c2FsdA==$a2V5\n", /--users/],
    ["-----BEGIN PRIVATE KEY-----\n", /key/],
    [`{ "password": "secret" }`, /JSON/],
    ["${secret}\n", /nothing has replaced/],
    [`""\n`, /quotes/],
    [" \n", /space/]
  ])("protects no node, and logs in with a warning, if it is %j", (text, mistake) => {
    const [own, login] = [read(text, true), read(text, false)]
    assert.match(own.outcome, /^refused: FILE/)
    assert.match(own.outcome, mistake)
    assert.strictEqual(login.outcome, firstLineOf(text))
    assert.match(login.warnings, mistake)
    assert.notInclude(own.outcome + login.warnings, "secret")
  })

  it.each([
    [`"secret"\r\n`, /quotes/],
    ["secret \r\n", /space/],
    ["secret\t", /space/],
    [" secret", /space/]
  ])("is taken as it stands, with a warning, if it is %j", (text, doubt) => {
    const { outcome, warnings } = read(text, true)
    assert.strictEqual(outcome, firstLineOf(text))
    assert.match(warnings, doubt)
  })

  it.each([
    "secret",
    "secret\r\n\r\n",
    "#8fj{2",
    "c2VjcmV0cGFzcw==\n",
    "c2VjcmVpass=\n",
    "user\n",
    "correct horse battery\n"
  ])(
    "is taken without a warning if it is %j",
    (text) => assert.deepStrictEqual(read(text, true), { outcome: firstLineOf(text), warnings: "" })
  )
})
