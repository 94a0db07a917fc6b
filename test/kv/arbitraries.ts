/**
 * Random data for the tests of the cache: few different keys, so that commands use the same ones,
 * and every kind of command in the log.
 */
import * as fc from "fast-check"
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import * as Command from "../../src/contract/Command.ts"
import * as Key from "../../src/contract/Key.ts"
import type * as LeaseCommand from "../../src/contract/LeaseCommand.ts"

export const anyKey = fc.uint8Array({ maxLength: 300 }).map(Key.fromBytes)

const fewKeys = fc.constantFrom("", "a", "b", "\u0000\u00ff\r\n").map((key) => key as Key.Key)

const boundaries = [0n, 1n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n - 1n]

export const int64 = fc
  .oneof(
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    fc.bigInt({ min: -20n, max: 20n }),
    fc.constantFrom(...boundaries, ...boundaries.map((value) => -1n - value))
  )

const value = fc.oneof(
  fc.uint8Array({ maxLength: 200 }),
  int64.map((number) => Latin1.encode(String(number)))
)

const ttl = fc.integer({ min: 1, max: 1_000 }).map(String)

const field = fc.constantFrom("f", "g", "h")

/** The requests of simulated clients. The clients' model supports the same commands. */
export const words = (key: fc.Arbitrary<Key.Key> = fewKeys): fc.Arbitrary<Command.Words> => {
  const request = (...parts: ReadonlyArray<string | fc.Arbitrary<string | Uint8Array>>) =>
    fc.tuple(...parts.map((part) => typeof part === "string" ? fc.constant(part) : part))
      .map((all) => Command.words(...all))
  return fc.oneof(
    request("set", key, value),
    request("set", key, value, fc.constantFrom("nx", "xx", "get", "keepttl")),
    request("set", key, value, fc.constantFrom("nx", "xx"), "get", "px", ttl),
    request("set", key, value, "ifeq", value),
    request("mset", key, value, key, value),
    request("del", key, key),
    request("incrby", key, int64.map(String)),
    request("cas", key, fc.oneof(fc.nat(20), fc.maxSafeNat()).map(String), value),
    request("pexpire", key, ttl),
    request("persist", key),
    request("pttl", key),
    request("hset", key, field, value),
    request("hdel", key, field, field),
    request("hpexpire", key, ttl, "fields", "1", field),
    request("hpersist", key, "fields", "2", field, field),
    request("flushall")
  )
}

/** Memory limits, mostly small enough for a few keys to reach them. */
const memory = (key: fc.Arbitrary<Key.Key>): fc.Arbitrary<Command.Memory> =>
  fc.record({
    _tag: fc.constant("Memory" as const),
    limitBytes: fc.oneof(fc.constant(0), fc.nat(1_500), fc.maxSafeNat()),
    evicted: fc.array(fc.record({ key, revision: fc.nat(20) }), { maxLength: 3 })
  })

const small = fc.integer({ min: 0, max: 3 })

const leaseName = fc.constantFrom("la", "lb", "ka", "kb", "k")

/** Commands for leases, of few processes, and for the claims of few keys. */
export const lease = (
  key: fc.Arbitrary<Key.Key> = fewKeys
): fc.Arbitrary<LeaseCommand.LeaseCommand> =>
  fc.oneof(
    {
      weight: 6,
      arbitrary: fc.record({
        _tag: fc.constant("TakeLease" as const),
        process: small,
        node: fc.constant("n1"),
        number: fc.nat(12),
        ttlMillis: fc.constantFrom(100, 300),
        permits: fc.constantFrom(1, 1, 2),
        mode: fc.constantFrom("Wait" as const, "IfFree" as const, "Beside" as const),
        name: leaseName
      })
    },
    {
      weight: 3,
      arbitrary: fc.record({
        _tag: fc.constant("RenewLeases" as const),
        process: small,
        released: fc.array(fc.nat(12), { maxLength: 3 })
      })
    },
    {
      weight: 2,
      arbitrary: fc.record({
        _tag: fc.constant("EndLeases" as const),
        overdue: fc.array(
          fc.record({
            process: small,
            renewal: fc.nat(40),
            ttlMillis: fc.constantFrom(100, 300)
          }),
          { maxLength: 2 }
        )
      })
    },
    {
      weight: 1,
      arbitrary: fc.record({
        _tag: fc.constant("EndClaims" as const),
        prefix: fc.constantFrom("", "a", "ab")
      })
    },
    {
      weight: 2,
      arbitrary: fc.record({
        _tag: fc.constant("Guarded" as const),
        name: leaseName,
        token: fc.nat(12),
        command: words(key).map(Command.encodeCall)
      })
    }
  )

export const command = (
  key: fc.Arbitrary<Key.Key> = fewKeys
): fc.Arbitrary<Command.Command> =>
  fc.oneof(
    { weight: 12, arbitrary: words(key).map((words) => ({ _tag: "Call" as const, words })) },
    {
      weight: 1,
      arbitrary: fc.nat(3_000).map((millis) => ({ _tag: "Time" as const, millis }))
    },
    { weight: 1, arbitrary: memory(key) },
    { weight: 3, arbitrary: lease(key) },
    {
      weight: 1,
      arbitrary: fc.record({
        _tag: fc.constant("Transaction" as const),
        watched: fc.array(fc.record({ key, revision: fc.oneof(fc.nat(20), fc.maxSafeNat()) }), {
          maxLength: 2
        }),
        calls: fc.array(words(key), { maxLength: 4 })
      })
    }
  )
