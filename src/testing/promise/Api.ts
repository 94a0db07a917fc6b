/** The types of `raftcache/promise/testing`. They name nothing of Effect. */
import type { Fault } from "../../api/Faults.ts"
import type { Duration } from "../../promise/Requests.ts"

export type { Fault }
export type { CheckOptions, Draw } from "../../api/Machine.ts"

/** The options of `simulate`. */
export interface Options {
  /**
   * The seeds to run the test with. `100` means seeds 1 to 100, and `[5, 9]` means seeds 5 to 9.
   * Default 1.
   */
  readonly seeds?: number | readonly [from: number, to: number] | undefined
  /** Runs only this seed. Default: the environment variable `RAFTCACHE_SEED`. */
  readonly seed?: number | undefined
  /** Number of nodes, 1 to 9. They are named `n1`, `n2` and so on. Default 3. */
  readonly nodes?: number | undefined
  /**
   * Adds random faults until `heal`, to the nodes and to the processes that `launch` has started.
   * `true` stands for all kinds but `outage`. Default false.
   */
  readonly faults?: boolean | ReadonlyArray<Fault> | undefined
  /** Runs each seed twice, and fails with the first difference between the runs. Default false. */
  readonly twice?: boolean | undefined
  /**
   * Reduces a failure to the faults that it needs, in at most this number of additional runs.
   * Default 0.
   */
  readonly shrinkRuns?: number | undefined
  /**
   * The simulated port that leads to any running node. `n1` has the next higher port. Default 6379.
   */
  readonly port?: number | undefined
  /** The definition of a state machine, which the nodes then replicate instead of the cache. */
  readonly machine?: { readonly name: string } | undefined
  /** Simulated time after which the test fails. Default 10 minutes. */
  readonly timeLimit?: Duration | undefined
}

/** The options of `entry`. */
export interface EntryOptions {
  /**
   * Environment variables in addition to the variables of the test. `HOSTNAME` is the name of the
   * machine.
   */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
  /**
   * Modules that are loaded only once, and shared by all processes. Give a package by its name.
   * Give a file or a directory by its URL, or by its path relative to the working directory. Native
   * packages are always shared.
   */
  readonly shared?: ReadonlyArray<string> | undefined
}

/** What a program knows of its process. A restart makes a new one. */
export interface Process {
  /** The name of the machine. */
  readonly name: string
  /** Is aborted when the process is asked to stop, just before SIGTERM. */
  readonly stopping: AbortSignal
}

/** Code of the application, which runs in a simulated process. */
export type Program<A> = (process: Process) => A | PromiseLike<A>

/**
 * The simulated cluster of one seed. Each machine has one process at a time. The methods identify a
 * machine by its name. If `on` or `launch` gets a name that is not the name of a node, it creates a
 * machine that runs no node.
 */
export interface Cluster {
  readonly seed: number
  /** The names of the nodes. */
  readonly nodes: ReadonlyArray<string>
  /**
   * A URL that connects to any running node, as a load balancer does. For `connect` and for Redis
   * clients.
   */
  readonly url: string
  /** Returns a URL that connects to this node only. */
  readonly urlOf: (node: string) => string
  /**
   * Runs a program in a process, as soon as the process is running, and returns the program's
   * result. Rejects with `ProcessEnded` if the process ends first.
   */
  readonly on: <A>(name: string, program: Program<A>) => Promise<A>
  /** Runs a program in a process, and again after each restart. If it fails, the test fails. */
  readonly launch: (name: string, program: Program<unknown>) => void
  /** Waits until a process listens, by default on any port. Returns a URL: `http://web:3000`. */
  readonly listening: (name: string, port?: number) => Promise<string>
  /** Waits until there is a leader that can reach a majority, and returns its name. */
  readonly leader: () => Promise<string>
  /** Cuts these machines off from all others until `heal`. They can still reach each other. */
  readonly partition: (...names: ReadonlyArray<string>) => Promise<void>
  /** Breaks the connections of a process. */
  readonly disconnect: (name: string) => Promise<void>
  /**
   * Ends all partitions and, for the rest of the test, the random faults. Processes that the test
   * has crashed or stopped stay down.
   */
  readonly heal: () => Promise<void>
  /**
   * The machine loses power, and stays down until `restart`. No timer or connection of its process
   * calls back again, so its promises stay pending, and no `finally` runs.
   */
  readonly crash: (name: string) => Promise<void>
  /**
   * Aborts `stopping`, sends SIGTERM, and waits until the process has ended, at most 30 seconds.
   * It stays down until `restart`.
   */
  readonly stop: (name: string) => Promise<void>
  /**
   * Starts a new process, and waits until it runs. If a process is already running on that machine,
   * it is stopped first.
   */
  readonly restart: (name: string) => Promise<void>
  /** Suspends a process, as SIGSTOP or a long garbage collection does. Returns at once. */
  readonly pause: (name: string, time: Duration) => Promise<void>
  /** Lets simulated time pass. */
  readonly sleep: (time: Duration) => Promise<void>
  /** Runs `work` in the real world, for example `import()`. Simulated time stands still. */
  readonly real: <A>(work: () => A | PromiseLike<A>) => Promise<A>
  /** A hash of the run so far: of all events, their times, and all that programs have sent. */
  readonly digest: () => string
}

/** What `raftcache/testing` and raftcache's own tests need. Not for applications. */
export interface Internals {
  readonly "~raftcache/internals": {
    /** Returns a function that makes the rest of the running code part of the calling process. */
    readonly entryPoint: () => () => void
    /** Runs a program in this very process. Resolves when it or the process has ended. */
    readonly within: (process: Process, program: Program<unknown>) => Promise<unknown>
    /** The `Layer` of the cache or state machine on the caller's node. It does not wait. */
    readonly nodeLayer: () => unknown
    /**
     * Until the next call for this node, each of its syncs takes `syncMillis` longer, and each
     * message between it and another node `linkMillis`. Its disk first pauses for `pauseMillis`.
     */
    readonly delay?: (
      node: string,
      delays: { pauseMillis?: number; syncMillis?: number; linkMillis?: number }
    ) => Promise<void>
  }
}

/** The options of `failing`. */
export interface FailingOptions {
  /** Whether a write with an unknown outcome has taken effect. Default false. */
  readonly applied?: boolean | undefined
}
