/**
 * Runs `raftcache sim` with the real simulator, and with the streams and files of this process.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { isStandardInput } from "../../live/InputFile.ts"
import * as TextInput from "../../live/TextInput.ts"
import * as Applications from "../../sim/Applications.ts"
import * as Determinism from "../../sim/engine/Determinism.ts"
import * as Marks from "../../sim/engine/Marks.ts"
import * as Swarm from "../../sim/faults/Swarm.ts"
import * as Replay from "../../sim/report/Replay.ts"
import * as Shrink from "../../sim/report/Shrink.ts"
import * as Story from "../../sim/report/Story.ts"
import * as TracePage from "../../sim/report/TracePage.ts"
import * as Simulation from "../../sim/Simulation.ts"
import * as Sim from "./Sim.ts"
import type { Engine } from "./SimEngine.ts"
import * as SimPool from "./SimPool.ts"

export const engine: Engine = {
  draw: (seed, overrides, name = "cache") =>
    Swarm.draw(seed, { ...overrides, application: Applications.byName[name] }),
  run: Simulation.run,
  runTwice: Determinism.runTwice,
  shrink: (report, onProgress) => Shrink.shrink(report, { onProgress }),
  encode: Replay.encode,
  decode: Replay.decode,
  describe: Story.describe,
  render: TracePage.render,
  requiredMarks: Marks.required
}

export const run = (argv: ReadonlyArray<string>) =>
  Sim.run(argv, {
    engine,
    thread: SimPool.inThread,
    output: (text) => void process.stdout.write(text),
    terminal: process.stderr,
    readFile: (file) => TextInput.decode(readFileSync(isStandardInput(file) ? 0 : file)),
    writeFile: (file, text) => writeFileSync(file, text)
  })
