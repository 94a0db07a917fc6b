/** The ways to write where a Redis port is. */
import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import type { Address } from "../../../src/live/RedisClient.ts"
import * as RedisUrl from "../../../src/live/tls/RedisUrl.ts"

const addressOf = (text: string, access?: RedisUrl.Access): Address =>
  RedisUrl.addressOf(Result.getOrThrow(RedisUrl.parse(text)), access)

describe("the address of a Redis port", () => {
  it.each<readonly [string, Address]>([
    ["a:1", { host: "a", port: 1 }],
    ["tcp://a:1", { host: "a", port: 1 }],
    ["redis://a", { host: "a", port: 6379 }],
    [" REDISS://[::1]/0", { host: "::1", port: 6379, tls: {} }],
    ["redis://[::1]:2/3", { host: "::1", port: 2 }],
    ["redis://:p@a:1/", { host: "a", port: 1, credentials: { user: "default", password: "p" } }],
    ["redis://u:%C3%A4:/@@a:1", {
      host: "a",
      port: 1,
      credentials: { user: "u", password: "ä:/@" }
    }]
  ])("may be written %s", (text, address) => {
    assert.deepStrictEqual(addressOf(text), address)
  })

  it("tells database 0 from no database", () => {
    const databaseOf = (text: string) => Result.getOrThrow(RedisUrl.parse(text)).database
    const texts = ["redis://a", "redis://a/", "redis://a/0", "redis://a/3"]
    assert.deepStrictEqual(texts.map(databaseOf), [undefined, undefined, 0, 3])
  })

  it("takes from the other options what the URL does not say", () => {
    const access = { credentials: { user: "u", password: "p" }, tls: { caFile: "ca" } }
    assert.deepStrictEqual(addressOf("a:1", access), { host: "a", port: 1, ...access })
    assert.deepStrictEqual(addressOf("redis://ann@a:1", access), {
      host: "a",
      port: 1,
      credentials: { user: "ann", password: "p" }
    })
  })

  it.each([
    "redis://u:secret@a:port",
    "redis://u:secret%@a:1",
    "redis://u:secret@a:1/db",
    "redis://u:secret",
    "rediss://u:secret@",
    "http://u:secret@a:1"
  ])("is refused as %s, without showing the password", (text) => {
    const message = Result.getOrThrow(Result.flip(RedisUrl.parse(text)))
    assert.include(message, "redis://user:password@host:port")
    assert.notInclude(message, "secret")
  })
})

describe("a list of addresses", () => {
  const placesOf = (text: string) =>
    Result.getOrThrow(RedisUrl.parseList(text)).map(({ host, password }) =>
      password === undefined ? host : `${host} ${password}`
    )

  it.each([
    "a:1,b:2",
    " a:1 , b:2,",
    "a:1 b:2",
    "a:1;b:2",
    "a:1\r\nb:2\r\n",
    "redis://a redis://b"
  ])(
    "may be written %j",
    (text) => assert.deepStrictEqual(placesOf(text), ["a", "b"])
  )

  it("is not split within a password", () =>
    assert.deepStrictEqual(placesOf("redis://:p,;:1 q@a:1, redis://b,c:3"), [
      "a p,;:1 q",
      "b",
      "c"
    ]))

  it.each([
    ["redis://:marker@a:1?family=0", /query/],
    ["redis://a?password=marker", /query/],
    ["http://a:1", /scheme/],
    ["a:1,password=marker", /connection string/],
    ["a:1,password=marker:1", /connection string/]
  ])("names the cause of %s, and no password", (text, cause) => {
    const said = Result.getOrThrow(Result.flip(RedisUrl.parseList(text)))
    assert.match(said, cause)
    assert.notInclude(said, "marker")
  })
})
