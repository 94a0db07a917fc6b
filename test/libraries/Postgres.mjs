/** Servers of PostgreSQL from Debian's package, with temporary data and on free ports. */
import { execFileSync } from "node:child_process"
import { chownSync, globSync } from "node:fs"
import { dirname, join } from "node:path"
import { Pool } from "pg"
import { freePorts, temporaryFolder } from "../process/Cluster.ts"
import { eventually } from "../process/Eventually.ts"
import { Program } from "../process/Program.ts"

const [SERVER] = globSync("/usr/lib/postgresql/*/bin/postgres").toSorted().toReversed()

/** In CI, a missing package makes the tests fail. */
export const canRun = SERVER !== undefined || Boolean(process.env.CI)
if (!canRun) console.warn("SKIPPED without Debian's package postgresql: the tests on PostgreSQL")

const idOf = (flag) => Number(execFileSync("id", [flag, "postgres"]))

/** PostgreSQL refuses to run as root, so root runs it as the user that the package has added. */
const owner = () => process.getuid() === 0 ? { uid: idOf("-u"), gid: idOf("-g") } : undefined

const launch = (name, words, folder) => {
  const user = owner()
  return new Program(words, {
    command: join(dirname(SERVER), name),
    before: user ? ["setpriv", `--reuid=${user.uid}`, `--regid=${user.gid}`, "--clear-groups"] : [],
    workingFolder: folder,
    environment: { LC_ALL: "C" }
  })
}

export class Postgres {
  url
  #folder
  #port
  #pool
  #program

  /** Starts a server on the data that the program `name` creates. */
  static async #create(name, ...words) {
    if (SERVER === undefined) throw new Error("PostgreSQL is missing: apt-get install postgresql")
    const [server, folder, user] = [new Postgres(), temporaryFolder(), owner()]
    if (user) chownSync(folder, user.uid, user.gid)
    const program = launch(name, ["-D", folder, "-U", "postgres", "--no-sync", ...words], folder)
    if ((await program.ended).code !== 0) throw new Error(`${name} has failed: ${program.output}`)
    server.#folder = folder
    server.#port = (await freePorts(1))[0]
    server.url = `postgres://postgres@127.0.0.1:${server.#port}/postgres`
    await server.start()
    return server
  }

  static primary() {
    return Postgres.#create("initdb", "--auth=trust", "--encoding=UTF8")
  }

  /** Starts a streaming standby of this server. */
  standby() {
    const from = ["--host=127.0.0.1", `--port=${this.#port}`]
    return Postgres.#create("pg_basebackup", ...from, "--write-recovery-conf", "--checkpoint=fast")
  }

  /** Does nothing if the server runs. */
  async start() {
    if (this.#program !== undefined) return
    const settings = [
      "--listen_addresses=127.0.0.1",
      `--port=${this.#port}`,
      "--unix_socket_directories=",
      "--fsync=off",
      // A standby that was down must find the log that it has missed.
      "--wal_keep_size=256MB"
    ]
    this.#program = launch("postgres", ["-D", this.#folder, ...settings], this.#folder)
    await this.#program.said(/ready to accept/)
    this.#pool = new Pool({ connectionString: this.url }).on("error", () => {})
  }

  /** Call it before `cleanUp`, whose SIGKILL would leave the server's shared memory behind. */
  async stop() {
    const program = this.#program
    if (program === undefined) return
    this.#program = undefined
    await this.#pool?.end()
    await program.signal("SIGINT")
  }

  /** Returns the rows of a single statement. */
  async query(text, values) {
    return (await this.#pool.query(text, values)).rows
  }

  /** Makes a standby lag: it applies no further change until `resume`. */
  async pause() {
    await this.query("SELECT pg_wal_replay_pause()")
    await this.#until("pg_get_wal_replay_pause_state() = 'paused'")
  }

  async resume() {
    await this.query("SELECT pg_wal_replay_resume()")
  }

  /** Waits until this standby has applied all that `primary` has committed. */
  async catchUp(primary) {
    const [{ lsn }] = await primary.query("SELECT pg_current_wal_flush_lsn() AS lsn")
    await this.#until(`pg_last_wal_replay_lsn() >= '${lsn}'`)
  }

  #until(condition) {
    return eventually(
      async () => (await this.query(`SELECT WHERE ${condition}`))[0],
      () => [condition]
    )
  }
}
