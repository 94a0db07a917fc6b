/**
 * Runs `raftcache sim` with the real simulator, and with the streams and files of this process.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { isStandardInput } from "../../live/InputFile.js"
import * as TextInput from "../../live/TextInput.js"
import * as Applications from "../../sim/Applications.js"
import * as Determinism from "../../sim/engine/Determinism.js"
import * as Marks from "../../sim/engine/Marks.js"
import * as Swarm from "../../sim/faults/Swarm.js"
import * as Replay from "../../sim/report/Replay.js"
import * as Shrink from "../../sim/report/Shrink.js"
import * as Story from "../../sim/report/Story.js"
import * as TracePage from "../../sim/report/TracePage.js"
import * as Simulation from "../../sim/Simulation.js"
import * as Sim from "./Sim.js"
import type { Engine } from "./SimEngine.js"
import * as SimPool from "./SimPool.js"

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
