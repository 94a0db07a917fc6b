/** Bugs in `simulate`, by which the test of an application would pass or fail wrongly. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "SI01",
    title: "No fault strikes at a request",
    source: "analysis",
    file: "testing/promise/Seam.ts",
    find: "strikes.requested(process)",
    replace: "",
    test: {
      file: "testing/promise/Faults.medium.test.ts",
      name: "break a transfer of two requests in a quarter of the seeds"
    }
  },
  {
    id: "SI02",
    title: "A fault crashes a program that nobody starts again",
    source: "analysis",
    file: "testing/promise/RandomFaults.ts",
    find: "machine.hasLaunched && ",
    replace: "",
    test: {
      file: "testing/promise/Faults.medium.test.ts",
      name: "harm only what their kinds may harm"
    }
  },
  {
    id: "SI03",
    title: "heal leaves a disk stalled",
    source: "analysis",
    file: "testing/ClusterFaults.ts",
    find: "disk.heal()",
    replace: "{}",
    test: { file: "testing/promise/Faults.medium.test.ts", name: "ends a stalled disk" }
  },
  {
    id: "SI04",
    title: "heal leaves the link of a client silent",
    source: "analysis",
    file: "testing/ClusterCore.ts",
    find: "this.links.endSilence()",
    replace: "{}",
    test: { file: "testing/promise/Faults.medium.test.ts", name: "ends a silent connection" }
  },
  {
    id: "SI05",
    title: "heal returns before a process has restarted",
    source: "analysis",
    file: "testing/promise/ClusterApi.ts",
    find: "if (!isOver())",
    replace: "if (false)",
    test: {
      file: "testing/promise/Faults.medium.test.ts",
      name: "waits for a process that a fault is stopping"
    }
  },
  {
    id: "SI07",
    title: "A process that is cut off writes through the client of another",
    source: "analysis",
    file: "testing/promise/Run.ts",
    find: "this.core.faults.isCutOff(host)",
    replace: "false",
    test: {
      file: "testing/promise/OwnProcess.test.ts",
      name: "a client of another process, of connect, fails the test if its user is cut off"
    }
  },
  {
    id: "SI08",
    title: "A handler of the application hides a failed assertion",
    source: "analysis",
    file: "testing/promise/SimProcess.ts",
    find: " || isAssertion(error)",
    replace: "",
    test: {
      file: "testing/promise/OwnProcess.test.ts",
      name: "gets the signals and the errors of its process, but no failed assertion"
    }
  },
  {
    id: "SI09",
    title: "Simulated time races ahead of a hash",
    source: "analysis",
    file: "testing/promise/builtins/Resources.ts",
    find: "Turns.realNextTick(awaitJob, process, resource)",
    replace: "",
    test: {
      file: "testing/promise/OwnProcess.test.ts",
      name: "is done before any timer, however long it really takes"
    }
  },
  {
    id: "SI10",
    title: "A missing database passes in silence",
    source: "analysis",
    file: "testing/promise/Servers.ts",
    find: "!this.#missing.has(port)",
    replace: "false",
    test: {
      file: "testing/promise/Services.medium.test.ts",
      name: "may start after its first client, but a port without any fails the test"
    }
  },
  {
    id: "SI11",
    title: "A service that waits for another one fails the test",
    source: "analysis",
    file: "testing/promise/Supervisor.ts",
    find: " || this.#run.isBusy()",
    replace: "",
    test: {
      file: "testing/promise/Exits.medium.test.ts",
      name: "until another service is ready, and is then not blamed"
    }
  },
  {
    id: "SI12",
    title: "A start is delayed while the test sleeps",
    source: "analysis",
    file: "testing/promise/Supervisor.ts",
    find: "!isSleeping && ",
    replace: "",
    test: {
      file: "testing/promise/Exits.medium.test.ts",
      name: "while the test sleeps, and still starts every second"
    }
  },
  {
    id: "SI13",
    title: "A job that makes progress is started less often",
    source: "analysis",
    file: "testing/promise/Supervisor.ts",
    find: "[TEST, machine.name]",
    replace: "[TEST]",
    test: { file: "testing/promise/Exits.medium.test.ts", name: "with 1 after each piece of work" }
  },
  {
    id: "SI14",
    title: "A service that has recovered is blamed for a failure",
    source: "analysis",
    file: "testing/promise/Supervisor.ts",
    find: "<= ranMicros + RESTART_MICROS",
    replace: "<= Infinity",
    test: {
      file: "testing/promise/Exits.medium.test.ts",
      name: "until another service is ready, and is then not blamed"
    }
  },
  {
    id: "SI15",
    title: "Shrinking turns a duplicate into a loss",
    source: "analysis",
    file: "testing/promise/Shrinking.ts",
    find: "order, places]",
    replace: "places]",
    test: {
      file: "testing/promise/Reports.test.ts",
      name: "does not accept too few in place of too many"
    }
  },
  {
    id: "SI16",
    title: "A report grows with the requests around its faults",
    source: "analysis",
    file: "testing/promise/FaultStory.ts",
    find: "lines.length > LINES_LIMIT",
    replace: "false",
    test: {
      file: "testing/promise/Reports.test.ts",
      name: "stays short, and names the variable that shows all events"
    }
  },
  {
    id: "SI17",
    title: "The end of a run removes a spy on the console",
    source: "analysis",
    file: "testing/Globals.ts",
    find: "isOutput && ",
    replace: "false && ",
    test: {
      file: "testing/promise/Exits.medium.test.ts",
      name: "without removing a spy that the test has put on the console"
    }
  },
  {
    id: "SI18",
    title: "A shared package connects to the real network",
    source: "analysis",
    file: "testing/promise/entry/Shared.ts",
    find: "NodeInternals.isSocket(type)",
    replace: "false",
    test: {
      file: "testing/promise/Loading.medium.test.ts",
      name: "is refused to a native package, also after the run"
    }
  },
  {
    id: "SI19",
    title: "A program changes a file after its exit",
    source: "analysis",
    file: "testing/promise/builtins/Files.ts",
    find: "if (!process.isAlive) return new Promise(() => {})",
    replace: "",
    test: {
      file: "testing/promise/Files.test.ts",
      name: "changes nothing after its exit"
    }
  }
]
