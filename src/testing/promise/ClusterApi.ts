/** The `Cluster` that a test gets. Each call takes effect as an event of the simulation. */
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import { captureCallers, programLine } from "../RealWaits.ts"
import type { Cluster, Internals } from "./Api.ts"
import { CLUSTER } from "./History.ts"
import { ProcessEnded } from "./ProcessEnded.ts"
import { HOST } from "./RedisPorts.ts"
import type { Run } from "./Run.ts"
import * as Seam from "./Seam.ts"
import { millisOf } from "./Settings.ts"
import type { SimMachine } from "./SimMachine.ts"
import type { Outcome, SimProcess } from "./SimProcess.ts"
import * as Turns from "./Turns.ts"

type End<A> = (outcome: Outcome<A>) => void

const callerIn = (run: Run): SimProcess => {
  const caller = Turns.current()
  if (caller?.deps !== run.deps) {
    throw new Error("this cluster can be used only within its own run, and not within cluster.real")
  }
  caller.checkTurn()
  return caller
}

/** A call of the running process. `begin` must call `end` in a turn of that process. */
const call = <A>(
  run: Run,
  what: string,
  begin: (caller: SimProcess, end: End<A>) => void
): Promise<A> => {
  const promise = new Promise<A>((resolve, reject) => {
    const caller = callerIn(run)
    const callers = captureCallers()
    const describe = (): string => `${what}, ${programLine(callers())}`
    if (!caller.isAlive) return
    caller.waits.add(describe)
    begin(caller, (outcome) => {
      caller.waits.delete(describe)
      if ("value" in outcome) return resolve(outcome.value)
      // A test first crashes a process, and only then awaits its program.
      if (outcome.error instanceof ProcessEnded) promise.catch(() => {})
      reject(outcome.error)
    })
  })
  return promise
}

/** Calls `begin` as an event. */
const wait = <A>(run: Run, what: string, begin: (end: End<A>) => void): Promise<A> =>
  call(run, what, (caller, end) => {
    const later: End<A> = (outcome) => void caller.post(() => end(outcome))
    run.core.world.timeline.after(0, NO_NODE, "call of the test", () => begin(later))
  })

const until = <A>(run: Run, what: string, look: () => A | undefined): Promise<A> =>
  wait(run, what, (end) => run.core.when(look, (value) => end({ value })))

const act = (run: Run, work: () => void): Promise<void> =>
  wait(run, "an event", (end) => end({ value: work() }))

const known = ({ machines }: Run, name: string): SimMachine => {
  const found = machines.find((machine) => machine.name === name)
  if (found !== undefined) return found
  const names = machines.map((machine) => machine.name).join(", ")
  throw new RangeError(`there is no machine ${name}. There are: ${names}`)
}

const machineFor = (run: Run, name: string, program: unknown): SimMachine => {
  callerIn(run)
  if (typeof name === "string" && typeof program === "function") return run.machineOf(name)
  throw new TypeError(`pass a name and a function, as in cluster.on("web", () => placeOrder())`)
}

const faultsOf = (
  run: Run
): Pick<Cluster, "crash" | "disconnect" | "heal" | "partition" | "pause" | "restart" | "stop"> => {
  /** The faults of nodes tell the history themselves. */
  const inject = (machine: SimMachine, what: string, work: () => void): Promise<void> =>
    act(run, () => {
      if (machine.node === undefined) run.history.addFault(`${machine.name} ${what}`, machine.name)
      work()
    })
  const stop = async (name: string): Promise<void> => {
    const machine = known(run, name)
    machine.isKeptDown = true
    await inject(machine, "is asked to stop", () => machine.stop())
    await until(run, `${name} to stop`, () => machine.isDown || undefined)
  }
  return {
    stop,
    crash: async (name) => {
      const machine = known(run, name)
      machine.isKeptDown = true
      await inject(machine, "crashes", () => machine.crash())
    },
    restart: async (name) => {
      const machine = known(run, name)
      if (!machine.isDown) await stop(name)
      machine.isKeptDown = false
      await inject(machine, "starts again", () => machine.isDown && machine.start())
      await until(run, `${name} to run`, () => machine.running)
    },
    pause: async (name, time) => {
      const [machine, millis] = [known(run, name), millisOf(time)]
      await inject(machine, `is paused for ${millis} ms`, () => machine.pause(1_000 * millis))
    },
    partition: async (...names) => {
      const side = names.map((name) => known(run, name))
        .flatMap(({ host, node }) => node === undefined ? [host] : [host, node])
      const victims = names.map((name) => known(run, name).node === undefined ? name : CLUSTER)
      await act(run, () => {
        run.history.addFault(`cut off from all others: ${names.join(", ")}`, ...victims)
        run.core.faults.partition(side)
      })
    },
    disconnect: async (name) => {
      const machine = known(run, name)
      await act(run, () => run.disconnect(machine))
    },
    heal: async () => {
      await act(run, () => run.heal())
      const isOver = () => run.machines.every((each) => each.isKeptDown || !each.isStopping)
      if (!isOver()) await until(run, "the end of a restart", () => isOver() || undefined)
    }
  }
}

export const make = (run: Run): Cluster & Internals => {
  const { core, ports, settings } = run
  const nodes = core.hosts.map(({ id }) => id)
  return {
    ...faultsOf(run),
    seed: core.world.scenario.seed,
    nodes,
    url: `redis://${HOST}:${settings.port}`,
    urlOf: (node) => {
      if (nodes.includes(node)) return `redis://${HOST}:${ports.portOf(nodes.indexOf(node))}`
      throw new RangeError(`there is no node ${node}. There are: ${nodes.join(", ")}`)
    },
    on: (name, program) => {
      const machine = machineFor(run, name, program)
      return wait(
        run,
        `a program on ${name}`,
        (end) => core.when(() => machine.running, (process) => process.start(program, end))
      )
    },
    launch: (name, program) => machineFor(run, name, program).launch(program),
    listening: async (name, wanted) => {
      // A test with Effect forks `launch`, so the machine may not be there yet.
      const process = () => run.machines.find((machine) => machine.name === name)?.running
      const look = () =>
        run.servers.portsOf(process()).find((port) => port === Number(wanted ?? port))
      run.supervisor.awaited.add(name)
      const port = await until(run, `${name} to listen`, look)
      run.supervisor.awaited.delete(name)
      return `http://${name}:${port}`
    },
    leader: () => until(run, "a leader", () => core.faults.leader()?.id),
    sleep: (time) =>
      call(run, "a sleep", (caller, end) => {
        caller.after(millisOf(time), () => end({ value: undefined }))
      }),
    real: (work) => call(run, "real work", (caller, end) => run.real(caller, work, end)),
    digest: () => core.world.recorder.hash,
    "~raftcache/internals": {
      entryPoint: () => Turns.enter.bind(undefined, callerIn(run)),
      within: (handle, program) =>
        wait(run, `the end of a program on ${handle.name}`, (end) => {
          const { process } = known(run, handle.name)
          const ended = (): void => end({ value: undefined })
          return process?.handle === handle ? process.start(program, ended) : ended()
        }),
      nodeLayer: () => Seam.nodeLayer(run, callerIn(run)),
      delay: (node, { linkMillis = 0, pauseMillis = 0, syncMillis = 0 }) => {
        const { disk, number } = core.hosts[nodes.indexOf(node)]!
        return act(run, () => {
          disk.stalledUntilMicros = core.world.nowMicros + 1_000 * pauseMillis
          disk.slowerSyncMicros = 1_000 * syncMillis
          core.network.distanceMicros[number] = 1_000 * linkMillis
        })
      }
    }
  }
}
