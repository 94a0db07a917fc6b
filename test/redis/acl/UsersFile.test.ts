import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import * as Permissions from "../../../src/kv/acl/Permissions.ts"
import { PATTERNS_LIMIT } from "../../../src/redis/acl/Rules.ts"
import * as UsersFile from "../../../src/redis/acl/UsersFile.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"
import { HASH } from "./Guarded.ts"

const parse = (rules: string) => UsersFile.parse(`# The users.\r\n\r\nann\t${HASH} ${rules}\r\n`)

const permissionsOf = (rules: string): Permissions.Permissions => {
  const listed = parse(rules)
  if (typeof listed === "string") throw new Error(listed)
  return listed.get("ann")!.permissions
}

describe("a line of the users file", () => {
  it.each(["", "+@all ~* &*", "on +get ~a allkeys allchannels allcommands", "+@all %R~* %W~* &*"])(
    "with the rules '%s' gives the permissions that need no check",
    (rules) => expect(permissionsOf(rules)).toBe(Permissions.ALL)
  )

  it("with any rule permits only what its rules say", () =>
    expect(permissionsOf("on").shown).toEqual(Permissions.NONE.shown))

  it("may name commands that only Redis has", () =>
    expect(permissionsOf("+migrate -bgsave +client|pause -script|debug").commands).toEqual(
      new Set()
    ))

  it("has patterns that match the UTF-8 of a key", () => {
    const key = Buffer.from("größe:1").toString("latin1")
    expect(Permissions.showsKey(permissionsOf("~größe:*"), key)).toBe(true)
  })

  it.each([
    ["+gett", "the rule +gett names no command"],
    ["+", "the rule + names no command"],
    ["+select|0", "the rule +select|0 names no command"],
    ["-@reads", "the rule -@reads names no category"],
    ["%X~a", "the rule %X~a is unknown"],
    ["%~a", "the rule %~a is unknown"],
    ["(+get ~a)", "the rule (+get begins a selector"],
    ["allkeys ~a", "the rule ~a has no effect after allkeys"],
    ["&* &a", "the rule &a has no effect after allchannels"],
    ["nopass", "rule 1 is about passwords"],
    ["+get # reads", "rule 2 is about passwords or begins a comment"]
  ])(
    "with the rules '%s' is refused with its number",
    (rules, message) => expect(parse(rules)).toContain(`line 3: ${message}`)
  )

  it.each([">hunter2", "hunter2"])("does not show %s, which may be a password", (word) => {
    expect(parse(word)).toMatch(/^line 3: rule 1 /)
    expect(parse(word)).not.toContain("hunter2")
  })

  it.each(["~", "&"])("has a limited number of patterns with %s", (sign) => {
    const rules = Array.from({ length: PATTERNS_LIMIT }, (_, at) => `${sign}${at}`).join(" ")
    expect(parse(rules)).toBeInstanceOf(Map)
    expect(parse(`${rules} ${sign}more`)).toContain("exceeds the limit")
  })
})

describe("a users file as people type it", () => {
  const said = (text: string): string => {
    const doubts: Array<string> = []
    const listed = UsersFile.parse(text, (doubt) => doubts.push(doubt))
    return typeof listed === "string" ? listed : doubts.join()
  }

  it.each([
    `  # the shop\nshop ${HASH} +@all ~shop:*`,
    `# old line ends\rshop ${HASH} +@all ~shop:*\r`,
    `shop ${HASH} on sanitize-payload ~shop:* resetchannels +@all`,
    `shop ${HASH} +@all ~{a,b}:*`
  ])("loads without a word: %j", (text) => expect(said(text)).toBe(""))

  it.each([
    [`"shop ${HASH} +@all ~shop:*" `, /quotes/],
    [`"shop" ${HASH}`, /quotes/],
    [`shop "${HASH}"`, /quotes/],
    [`shop ${HASH} +@all ~shop:*, ~cart:*`, /comma/],
    [`shop ${HASH} +get,+set`, /comma/],
    [`shop: ${HASH}`, /colon/],
    [`user shop on >marker ~* +@all`, /user of Redis/]
  ])("names what is wrong with %j", (text, cause) => {
    expect(said(text)).toMatch(cause)
    expect(said(text)).not.toContain("marker")
  })

  it.each([`"default"`, "default:"])("is refused if its rules would miss the user %s", (name) => {
    expect(UsersFile.parse(`${name} ${HASH} +get ~a`)).toMatch(
      /^line 1 .* Write the name as default/
    )
    expect(UsersFile.parse(`default ${HASH} +get ~a, ~b`)).toBeInstanceOf(Map)
  })
})

describe("a users file without users", () => {
  it.live.each(["", "# ann is gone\n"])(
    "needs the password of default: %j",
    (text) =>
      Effect.gen(function*() {
        const usersFile = join(yield* temporaryFolder, "users")
        writeFileSync(usersFile, text)
        expect(yield* Effect.flip(UsersFile.read({ usersFile }))).toMatch(/would need no password/)
        expect(yield* UsersFile.read({ usersFile, password: "secret" }))
          .toMatchObject({
            initial: undefined,
            warnings: [expect.stringMatching(/lists no users/)]
          })
      })
  )
})
