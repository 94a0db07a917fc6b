import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { vi } from "vitest"
import * as PasswordHash from "../../../src/redis/state/PasswordHash.ts"
import * as Users from "../../../src/redis/state/Users.ts"

const bytes = (text: string) => new TextEncoder().encode(text)

const verify = (users: Users.Users, name: string, password: string, signal?: AbortSignal) =>
  Effect.callback<boolean>((resume) =>
    users.verify(name, bytes(password), (isRight) => resume(Effect.succeed(isRight)), signal)
  )

describe("the hash of a password", () => {
  it.effect("is different each time, and matches only its own password", () =>
    Effect.gen(function*() {
      const one = yield* PasswordHash.make(bytes("secret"))
      const other = yield* PasswordHash.make(bytes("secret"))
      expect(PasswordHash.format(one)).not.toBe(PasswordHash.format(other))
      const read = PasswordHash.parse(PasswordHash.format(one))
      const users = yield* Users.make(new Map([["ann", read!]]))
      expect(yield* verify(users, "ann", "secret")).toBe(true)
      expect(yield* verify(users, "ann", "Secret")).toBe(false)
    }))

  it.each([
    "",
    "secret",
    "$scrypt$ln=14,r=8,p=1$$",
    "$scrypt$ln=0,r=8,p=1$c2FsdA==$a2V5",
    "$scrypt$ln=30,r=8,p=1$c2FsdA==$a2V5",
    "$scrypt$ln=14,r=999,p=1$c2FsdA==$a2V5",
    "$argon2id$ln=14,r=8,p=1$c2FsdA==$a2V5"
  ])("cannot be read from %j", (text) => {
    expect(PasswordHash.parse(text)).toBeUndefined()
  })
})

describe("users", () => {
  it.effect("include only a default user with any password if none are configured", () =>
    Effect.gen(function*() {
      const users = yield* Users.make(new Map())
      expect(users.initial).toBe("default")
      expect(yield* verify(users, "default", "anything")).toBe(true)
      expect(yield* verify(users, "ann", "anything")).toBe(false)
    }))

  it.effect("authenticate only with their own passwords, the first time and again", () =>
    Effect.gen(function*() {
      const users = yield* Users.make(
        new Map([
          ["bob", yield* PasswordHash.make(bytes("b"))],
          ["ann", yield* PasswordHash.make(bytes("a"))]
        ])
      )
      expect(users.initial).toBeUndefined()
      expect(users.names).toEqual(["ann", "bob"])
      const asked = [["ann", "a"], ["ann", "b"], ["bob", "b"], ["default", "a"]] as const
      const expected = [true, false, true, false]
      const all = Effect.forEach(asked, ([name, password]) => verify(users, name, password), {
        concurrency: "unbounded"
      })
      expect(yield* all).toEqual(expected)
      expect(yield* all).toEqual(expected)
    }))

  it.effect("need one hash computation for many clients that send the same password at once", () =>
    Effect.gen(function*() {
      const users = yield* Users.make(new Map([["ann", yield* PasswordHash.make(bytes("a"))]]))
      const computed = vi.spyOn(PasswordHash, "verify")
      const clients = Array.from({ length: 20 }, () => verify(users, "ann", "a"))
      const answers = yield* Effect.all(clients, { concurrency: "unbounded" })
      expect(answers).not.toContain(false)
      expect(computed).toHaveBeenCalledOnce()
      computed.mockRestore()
    }))

  it.effect("need one hash computation for many clients with the same outdated password", () =>
    Effect.gen(function*() {
      const users = yield* Users.make(new Map([["ann", yield* PasswordHash.make(bytes("a"))]]))
      using computed = vi.spyOn(PasswordHash, "verify")
      const clients = Array.from({ length: 20 }, () => verify(users, "ann", "old"))
      expect(yield* Effect.all(clients, { concurrency: "unbounded" })).not.toContain(true)
      expect(computed).toHaveBeenCalledOnce()
    }))

  it.effect.each(["ann", "nobody"])(
    "take turns with %s, whose clients that have left use no turn",
    (name) =>
      Effect.gen(function*() {
        const hash = yield* PasswordHash.make(bytes("right"))
        const users = yield* Users.make(new Map([["ann", hash], ["bob", hash]]))
        const order: Array<string> = []
        const attempt = (user: string, password: string, signal?: AbortSignal) =>
          users.verify(user, bytes(password), () => order.push(password), signal)
        attempt(name, "left", AbortSignal.abort())
        for (const password of "12") attempt(name, password)
        for (const password of ["wrong", "right"]) attempt("bob", password)
        yield* verify(users, name, "last")
        expect(order).toEqual(["left", "1", "wrong", "2", "right"])
      })
  )

  it.effect("need no hash computation for a client that leaves while its password waits", () =>
    Effect.gen(function*() {
      const users = yield* Users.make(new Map([["ann", yield* PasswordHash.make(bytes("a"))]]))
      const computed = vi.spyOn(PasswordHash, "verify")
      const leaving = new AbortController()
      users.verify("ann", bytes("wrong"), () => leaving.abort())
      const clients = [verify(users, "ann", "a", leaving.signal), verify(users, "ann", "a")]
      expect(yield* Effect.all(clients, { concurrency: "unbounded" })).toEqual([false, true])
      expect(computed).toHaveBeenCalledTimes(2)
      computed.mockRestore()
    }))
})
