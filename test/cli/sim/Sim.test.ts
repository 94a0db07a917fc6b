import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Fiber, Option } from "effect"
import { TestClock } from "effect/testing"
import * as Sim from "../../../src/cli/sim/Sim.ts"
import type { Runner } from "../../../src/cli/sim/SimPool.ts"
import * as SimSeed from "../../../src/cli/sim/SimSeed.ts"
import type { Plan } from "./SimFake.ts"
import { engineOf, environmentOf, run } from "./SimFake.ts"

/** Parses every line of the output. */
const json = (output: string) =>
  output.trimEnd().split("\n").map((line) => JSON.parse(line) as Record<string, unknown>)

const simulate = (argv: string, plan: Plan = {}, files: Readonly<Record<string, string>> = {}) =>
  Effect.gen(function*() {
    const fake = environmentOf(plan)
    for (const [file, text] of Object.entries(files)) fake.files.set(file, text)
    const error = yield* run(argv.split(" ").filter((word) => word !== ""), fake.environment)
    return { ...fake, output: fake.output, errors: fake.errors, error }
  })

describe("raftcache sim", () => {
  it.effect("runs seeds 1 to 1,000 without flags", () =>
    Effect.gen(function*() {
      const { error, output } = yield* simulate("")
      assert.isUndefined(error)
      assert.match(output, /^1,000 seeds, none failed, in 0\.0 s$/m)
      assert.match(output, /500,500 acknowledged writes/)
      assert.match(output, /marks\n {4}election +500,500\n {4}truncation +1,000\n/)
    }))

  it.effect("prints the totals as one JSON object in the last line with --json", () =>
    Effect.gen(function*() {
      const { output } = yield* simulate("--seeds 3..5 --json")
      const [line] = output.split("\n")
      assert.match(line!, /^\{"seeds":3,"failed":0,"events":90,"simulatedMs":6002,"wallMs":0,/)
      assert.match(
        line!,
        /"ackedWrites":12,"marks":\{"election":12,"truncation":3\},"traceHash":"[0-9a-f]{16}"\}$/
      )
    }))

  it.effect("prints the scenario of a single seed and its trace hash", () =>
    Effect.gen(function*() {
      const { output } = yield* simulate("--seed 7")
      assert.match(output, /^seed 7: 3 nodes\n/)
      assert.match(output, /trace hash 0000000000000007$/m)
      const [line] = json((yield* simulate("--seed 7 --json")).output)
      assert.include(line, { seeds: 1, traceHash: "0000000000000007" })
    }))

  it.effect("has the same totals with one worker and with several", () =>
    Effect.gen(function*() {
      const one = yield* simulate("--seeds 1..40 --json --workers 1")
      const many = yield* simulate("--seeds 1..40 --json --workers 4")
      assert.strictEqual(many.output, one.output)
    }))

  it.effect("runs clusters of the given size", () =>
    Effect.gen(function*() {
      const [line] = json((yield* simulate("--seeds 1..2 --nodes 5 --json")).output)
      assert.include(line, { events: 100 })
    }))

  it.effect("fails with the violation and the command that reproduces it", () =>
    Effect.gen(function*() {
      const { error, output } = yield* simulate("--seed 6 --nodes 2", { failing: { 6: "safety" } })
      const violation = "seed 6 failed: safety at 1.234567 s, event 8: seed 6 is bad"
      assert.deepStrictEqual(error, {
        _tag: "SimError",
        message: `${violation}\nrun it again: raftcache sim --seed 6 --nodes 2`
      })
      assert.include(output, `${violation}\n  raftcache sim --seed 6 --nodes 2\n`)
    }))

  it.effect("continues after a failure, and reports the smallest failing seed at the end", () =>
    Effect.gen(function*() {
      const failing = { 4: "one", 9: "two" }
      const { error, output } = yield* simulate("--seeds 1..10 --json", { failing })
      const lines = json(output)
      assert.deepStrictEqual(lines[0], {
        seed: 4,
        oracle: "one",
        message: "seed 4 is bad",
        atMs: 1_234,
        event: 8,
        events: 30,
        traceHash: "0000000000000004",
        command: "raftcache sim --seed 4"
      })
      assert.include(lines[1], { seed: 9, oracle: "two" })
      assert.include(lines[2], { seeds: 10, failed: 2 })
      assert.match(error!.message, /^2 of 10 seeds failed; seed 4 failed: one at /)
    }))

  it.effect("counts an error in the simulator as a failed seed", () =>
    Effect.gen(function*() {
      const { error, output } = yield* simulate("--seeds 1..3 --shrink --trace x.html", {
        throwing: 2
      })
      assert.match(error!.message, /seed 2 failed: defect: Error: the simulator is wrong/)
      assert.match(error!.message, /run it again: raftcache sim --seed 2$/)
      assert.match(output, /nothing to shrink: the simulator itself failed/)
      assert.match(output, /^3 seeds, 1 failed/m)
    }))

  it.effect("runs each seed twice with --twice, and fails if the runs differ", () =>
    Effect.gen(function*() {
      assert.isUndefined((yield* simulate("--seeds 1..5", { diverging: 3 })).error)
      const { error } = yield* simulate("--seeds 1..5 --twice", { diverging: 3 })
      assert.match(error!.message, /seed 3 failed: determinism .*: event 3 differs$/m)
      assert.match(error!.message, /run it again: raftcache sim --seed 3 --twice$/)
    }))

  it.effect("fails a run of 10,000 seeds if a required mark was never hit", () =>
    Effect.gen(function*() {
      const plan = { requiredMarks: ["election", "figure 8, in full"] }
      const { error } = yield* simulate("--seeds 1..10000", plan)
      assert.match(error!.message, /^10000 seeds never hit .* marks:\n {2}figure 8, in full\n/)
      assert.notInclude(error!.message, "election")
      assert.isUndefined((yield* simulate("--seeds 1..9999", plan)).error)
      assert.isUndefined((yield* simulate("--seeds 1..10000 --nodes 1", plan)).error)
    }))

  it.effect("shrinks the first failure, prints its story and writes a replay file", () =>
    Effect.gen(function*() {
      const failing = { 4: "one", 9: "two" }
      const { error, files, output } = yield* simulate("--seeds 1..9 --shrink", { failing })
      assert.deepStrictEqual(
        [...files],
        [["raftcache-sim-4.json", `{"seed":4,"nodes":1,"oracle":"one"}`]]
      )
      assert.include(output, "a story of 1 node, 1 event\n")
      assert.include(output, ", in 7 runs: raftcache sim --replay raftcache-sim-4.json\n")
      assert.match(error!.message, /raftcache sim --seed 4$/)
    }))

  it.effect("prints only JSON to standard output with --json", () =>
    Effect.gen(function*() {
      const { errors, output } = yield* simulate("--seed 4 --json --shrink --trace page.html", {
        failing: { 4: "one" }
      })
      const lines = json(output)
      assert.deepStrictEqual(lines.map((line) => Object.keys(line)[0]), [
        "seed",
        "shrunk",
        "trace",
        "seeds"
      ])
      assert.deepStrictEqual(lines[1], {
        shrunk: {
          seed: 4,
          file: "raftcache-sim-4.json",
          oracle: "one",
          events: 30,
          runs: 7,
          story: "a story of 1 node, 1 event"
        }
      })
      assert.match(errors, /^shrinking seed 4, which took 30 events\n/)
    }))

  it.effect("writes a trace page of a single seed, or of the first failure", () =>
    Effect.gen(function*() {
      const page = (argv: string, plan: Plan) =>
        Effect.map(
          simulate(`${argv} --trace page.html`, plan),
          ({ files, output }) => files.get("page.html") ?? output
        )
      const failing = { 4: "one" }
      const { 0: whole, 1: first, 2: left, 3: none } = yield* Effect.all([
        page("--seed 4", {}),
        page("--seeds 1..9", { failing }),
        page("--seeds 1..9 --shrink", { failing }),
        page("--seeds 1..9", {})
      ])
      assert.strictEqual(whole, "seed 4 | raftcache sim --seed 4 | 1")
      assert.strictEqual(first, "seed 4: one | raftcache sim --seed 4 | 1")
      assert.strictEqual(left, "seed 4: one | raftcache sim --replay raftcache-sim-4.json | 1")
      assert.match(none, /^no page was written: nothing failed$/m)
    }))

  it.effect("reports a file that cannot be written, and still prints its summary", () =>
    Effect.gen(function*() {
      const { error, output } = yield* simulate("--seed 4 --trace /page.html", {
        failing: { 4: "one" }
      })
      assert.match(error!.message, /run it again: .*\ncannot write \/page.html: read-only file/)
      assert.match(output, /^1 seed, 1 failed/m)
    }))

  it.effect("quotes the name of a replay file for the shell", () =>
    Effect.gen(function*() {
      const files = { "bad(1).json": `{"seed":4,"nodes":1,"oracle":"one"}` }
      const { error } = yield* simulate("--replay bad(1).json", { failing: { 4: "one" } }, files)
      assert.match(error!.message, /--replay ["']bad\(1\).json["']$/)
    }))

  it.effect("replays a recorded run", () =>
    Effect.gen(function*() {
      const files = { "bad.json": `{"seed":4,"nodes":1,"oracle":"one"}` }
      const { error, output } = yield* simulate(
        "--replay bad.json --trace page.html",
        { failing: { 4: "one" } },
        files
      )
      assert.match(output, /^seed 4: 1 node\n/)
      assert.match(error!.message, /^seed 4 failed: one at .*\n.*raftcache sim --replay bad.json$/)
      const healed = yield* simulate("--replay bad.json", {}, files)
      assert.isUndefined(healed.error)
      assert.match(healed.output, /recorded for a violation of one, which no longer occurs/)
    }))

  it.effect("reports an invalid replay file as a usage error", () =>
    Effect.gen(function*() {
      const missing = yield* simulate("--replay none.json")
      assert.deepStrictEqual(missing.error, {
        _tag: "UsageError",
        message: "--replay: none.json: no such file"
      })
      const wrong = yield* simulate("--replay x.json", {}, { "x.json": "hello" })
      assert.deepStrictEqual(wrong.error, {
        _tag: "UsageError",
        message: "--replay: x.json: not a replay file"
      })
    }))

  it.effect("starts no seed after the time given with --minutes", () =>
    Effect.gen(function*() {
      const fake = environmentOf({})
      const slow = (settings: SimSeed.Settings): Runner => ({
        run: (seed) =>
          Effect.delay(
            Effect.sync(() => SimSeed.run(engineOf({}), settings, seed)),
            "25 seconds"
          ),
        shrink: () => Effect.die(new Error("not asked"))
      })
      const thread = (settings: SimSeed.Settings) => Effect.succeed(slow(settings))
      const argv = "--minutes 1 --seeds 5.. --workers 2 --json".split(" ")
      const fiber = yield* Effect.forkChild(Sim.run(argv, { ...fake.environment, thread }))
      yield* TestClock.adjust("90 seconds")
      yield* Fiber.join(fiber)
      // Two seeds start at a time, from 5 on, at 0, 25 and 50 seconds.
      assert.include(json(fake.output)[0], { seeds: 6, wallMs: 75_000, ackedWrites: 45 })
      assert.match(fake.errors, /^2 seeds, 31\.0 s of 1 min 0 s {2}0 failed {2}/m)
    }))

  it.effect("prints a summary when it is interrupted, and still fails if a seed has failed", () =>
    Effect.gen(function*() {
      const plan = { failing: { 2: "one" } }
      const fake = environmentOf(plan)
      const thread = (settings: SimSeed.Settings) =>
        Effect.succeed<Runner>({
          run: (seed) =>
            seed < 4
              ? Effect.sync(() => SimSeed.run(engineOf(plan), settings, seed))
              : Effect.never,
          shrink: () => Effect.die(new Error("not asked"))
        })
      const argv = "--json --shrink --workers 2".split(" ")
      const fiber = yield* Effect.forkChild(Sim.run(argv, { ...fake.environment, thread }))
      yield* TestClock.adjust("1 second")
      const exit = yield* Effect.andThen(Fiber.interrupt(fiber), Fiber.await(fiber))
      const failure = Exit.isFailure(exit) ? Cause.findErrorOption(exit.cause) : Option.none()
      assert.match(Option.getOrThrow(failure).message, /^1 of 3 seeds failed; seed 2 failed: one /)
      const lines = json(fake.output)
      assert.lengthOf(lines, 2)
      assert.include(lines[1], { seeds: 3, failed: 1 })
      assert.lengthOf(fake.files, 0)
    }))
})
