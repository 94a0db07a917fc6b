/**
 * The flags of each command. Those of a node come from the tables that check the options of an
 * embedded node, except for the flags that only the command has.
 */
import { Result, Struct } from "effect"
import { availableParallelism } from "node:os"
import * as Flag from "../live/options/Flag.ts"
import * as NewFolder from "../live/options/NewFolder.ts"
import * as Kinds from "../live/options/OptionKinds.ts"
import * as OptionTable from "../live/options/OptionTable.ts"
import { toMillis, toNumber } from "../live/options/Quantities.ts"
import { placeholderIn } from "../live/options/TypedText.ts"
import * as ClusterSecret from "../live/tcp/ClusterSecret.ts"
import * as RedisUrl from "../live/tls/RedisUrl.ts"
import * as TlsOptions from "../live/tls/TlsOptions.ts"
import * as ServerOptions from "../redis/server/ServerOptions.ts"
import * as Users from "../redis/state/Users.ts"
import * as Members from "../service/Members.ts"
import { REQUEST_TIMEOUT_MILLIS } from "../service/RequestRules.ts"
import { APPLICATIONS } from "../sim/faults/Scenario.ts"
import * as Flags from "./Flags.ts"
import * as RdbFile from "./import/RdbFile.ts"
import * as Logs from "./Logs.ts"

const { file } = Flag
const folder = Flag.text("FOLDER")
const nodes = Flag.integer(1, Members.MEMBERS_LIMIT)
const user = { ...Flag.text("NAME"), default: Users.DEFAULT_USER }
const secret = { ...Flag.text("PASSWORD"), isSecret: true } as const
const listen = { ...OptionTable.peerAddress, mayBeEmpty: true } as const
const redisAddress = {
  ...Flag.address("HOST:REDIS-PORT"),
  default: { host: "127.0.0.1", port: 6379 }
}

/** A shorter request timeout would not even outlast an election. */
const LEAST_TIMEOUT_MILLIS = 500

/** The flags of a node that are no options of an embedded node. */
export const ofProcess = {
  clusterSecretFile: {
    ...file,
    section: "cluster",
    help: `a secret for all nodes, from "openssl rand -hex 32". It encrypts and authenticates ` +
      "the traffic between them. A second line is accepted, too, while the secret changes"
  },
  clusterSecret: {
    ...Flag.refine(Flag.anyText("SECRET"), ClusterSecret.parse),
    isSecret: true,
    section: "cluster",
    help: "the cluster secret, instead of --cluster-secret-file"
  },
  redis: {
    ...redisAddress,
    section: "clients",
    help: "where this node listens for clients; 0.0.0.0:6379 also serves other machines"
  },
  requirepassFile: {
    ...file,
    section: "clients",
    help: `a file whose first line is the password of the user "default". Give all nodes the ` +
      "same passwords and users"
  },
  requirepass: {
    ...secret,
    ...Flag.verbatim("PASSWORD", placeholderIn),
    section: "clients",
    help: "the password itself, instead of --requirepass-file"
  },
  users: {
    ...file,
    section: "clients",
    help: `a file of ACL users, one per line: the name, the hash that "raftcache hash-password" ` +
      "prints, and any rules, such as +@read ~app:*"
  },
  user: { ...user, section: "join", help: "the user to log in as for --join" },
  passwordFile: {
    ...file,
    section: "join",
    help: "a file whose first line is the password of --user. Without it, the password of " +
      "--requirepass-file is used"
  },
  password: { ...secret, section: "join", help: "the password itself, instead of --password-file" },
  requestTimeout: {
    ...Flag.within(Kinds.time, LEAST_TIMEOUT_MILLIS, REQUEST_TIMEOUT_MILLIS),
    placeholder: "MS",
    default: REQUEST_TIMEOUT_MILLIS,
    section: "tuning",
    help: "time limit for requests of clients"
  },
  http: {
    ...Flag.address("HOST:PORT"),
    section: "tuning",
    otherwise: "off",
    help: "serve /livez, /readyz, /leaderz, /metrics and a status page here, without a password"
  },
  logLevel: { ...Flag.logLevel, section: "tuning", default: "Info" },
  logFormat: {
    ...Flag.choice(Logs.formats),
    placeholder: "FORMAT",
    default: "logfmt",
    section: "tuning",
    help: "logfmt (key=value) or json"
  }
} as const satisfies Flags.Table

export const ofOptions = Flags.ofOptions(OptionTable.table)
export const ofJoin = Flags.ofOptions(OptionTable.join)
export const ofServer = Flags.ofOptions(ServerOptions.table)
export const ofTls = Flags.ofOptions(TlsOptions.server)

export const node: Flags.Table = Flags.byName(ofOptions, ofJoin, ofProcess, ofServer, ofTls)

/** For the commands that ask a running node. */
export const operate = {
  at: {
    ...Flag.refine(Flag.anyText(redisAddress.placeholder!), RedisUrl.parseList),
    default: [redisAddress.default],
    otherwise: Members.formatAddress(redisAddress.default),
    help: "where the node serves Redis clients, or a URL: redis://, or rediss:// for TLS. All " +
      "commands but status and snapshot take several, separated by commas"
  },
  user: { ...user, help: "user to log in as" },
  passwordFile: {
    ...file,
    help: "a file whose first line is the password of --user. Or set RAFTCACHE_PASSWORD"
  },
  ...Flags.ofOptions(TlsOptions.client),
  json: { ...Flag.toggle, help: "print one line of JSON" },
  password: secret,
  requirepass: secret,
  requirepassFile: file
} satisfies Flags.Table

/** A plain number is milliseconds, as in all flags. But `--wait 30` is meant as seconds. */
const toWaitMillis = (text: string): number =>
  toNumber(text) !== 0 && toNumber(text) < 1_000 ? NaN : toMillis(text)

export const doctor = {
  ...operate,
  wait: {
    ...Flag.quantity("DURATION", "a time with its unit, such as 30s,", toWaitMillis),
    help: "wait so long, such as 30s, for the cluster to become healthy"
  },
  compare: { ...Flag.toggle, help: "first compare the data of all members, and wait for that" }
} satisfies Flags.Table

/**
 * Maximum for `--port`, the Redis port of the first node. Each further node uses the next port.
 * With this maximum, even the last node of the largest cluster has a valid port.
 */
const LAST_FIRST_PORT = Members.PORT_LIMIT - Members.MEMBERS_LIMIT + 1

export const dev = {
  nodes: { ...nodes, default: 3, help: `1 to ${Members.MEMBERS_LIMIT}` },
  port: {
    ...Flag.integer(1, LAST_FIRST_PORT),
    // Kubernetes sets it for a service named raftcache.
    sharesVariable: true,
    otherwise: "first free from 6379",
    help: "port for Redis clients of the first node. Each further node uses the next port"
  },
  http: {
    ...Flag.restrict(
      Flag.address("HOST:PORT"),
      `a port up to ${LAST_FIRST_PORT}`,
      ({ port }) => port <= LAST_FIRST_PORT
    ),
    sharesVariable: true,
    otherwise: "off",
    help: "serve the status page of the first node here. Each further node uses the next port"
  },
  data: { ...NewFolder.syntax, default: "./data/dev", help: "the data of all nodes" },
  memory: { ...Flag.toggle, help: "keep the data in memory only" },
  logLevel: { ...Flag.logLevel, default: "Error" }
} satisfies Flags.Table

const positive = Flag.integer(1, Number.MAX_SAFE_INTEGER)

export const wal = {
  data: { ...folder, isRequired: true, help: "the data folder of the node" },
  from: { ...positive, sharesVariable: true, help: "only entries from N on" },
  to: { ...positive, sharesVariable: true, help: "only entries up to N" },
  lines: { ...positive, default: 200, help: "at most N records and entries" },
  json: { ...Flag.toggle, help: "print one JSON document" }
} satisfies Flags.Table

export const recover = {
  data: {
    ...folder,
    isRequired: true,
    help: "data of a surviving node, which must be stopped. The folder is only read. If several " +
      "nodes survive, take the one whose last entry has the highest term, then the highest index"
  },
  to: {
    ...NewFolder.syntax,
    isRequired: true,
    help: "data of the new cluster: an empty or a new folder"
  },
  listen: {
    ...listen,
    otherwise: "as before",
    help: "the peer address at which other nodes reach this node"
  },
  before: {
    ...positive,
    placeholder: "INDEX",
    help: "discard this log entry and all later entries"
  },
  force: {
    ...Flag.toggle,
    help: "create the cluster. Without --force, a dry run reports what would be lost"
  },
  json: operate.json
} satisfies Flags.Table

export const restore = {
  data: { ...NewFolder.syntax, help: "data of the new cluster: an empty or a new folder" },
  id: { ...Flag.text("ID"), help: "the id of the new cluster's first node" },
  listen: { ...listen, help: "the peer address at which other nodes reach the first node" },
  check: { ...Flag.toggle, help: "only verify the backup. Exit code 1: it is not usable" }
} satisfies Flags.Table

export const importing = {
  from: {
    ...Flag.refine(Flag.anyText("URL"), RdbFile.parseSource),
    isRequired: true,
    ifRepeated: "Run one import for each source",
    help: "the source: redis://USER:PASSWORD@HOST:PORT/DATABASE, rediss:// for TLS, or the " +
      "path of an RDB file, which may be gzipped. Without /DATABASE, all databases are copied. " +
      "Set RAFTCACHE_FROM instead to hide the password from other users"
  },
  fromTlsCa: { ...file, help: "CA certificate for verifying the source" },
  fromTlsCert: { ...file, help: "client certificate for the source (mTLS)" },
  fromTlsKey: { ...file, help: "private key of --from-tls-cert" },
  follow: { ...Flag.toggle, help: "go on copying the keys that change, until Ctrl-C" },
  replace: {
    ...Flag.toggle,
    help:
      "import although the target has keys or functions, and overwrite those with the same names"
  },
  ignoreClusterMode: {
    ...Flag.toggle,
    help: "import although only one of source and target answers as a Redis Cluster. Programs " +
      "that detect a cluster then do not find their data"
  },
  clusters: {
    ...Flag.refine(Flag.text("LIST"), RedisUrl.parseList),
    help: "if --at is Envoy: the address or URL of one node of each cluster behind it"
  },
  ...Struct.omit(operate, ["json"])
} satisfies Flags.Table

/** Maximum for a seed: seeds have 32 bits. */
export const SEED_LIMIT = 0xffff_ffff
export const DEFAULT_SEEDS = { first: 1, last: 1_000 }
const WORKERS_LIMIT = 1_024
const MINUTES_LIMIT = 60 * 24 * 365

interface Range {
  readonly first: number
  /** The last seed. If `undefined`, only `--minutes` limits the number of seeds. */
  readonly last: number | undefined
}

const parseRange = (text: string): Result.Result<Range, string> => {
  const found = /^(\d+)\.\.(\d*)$/.exec(text)
  const first = Number(found?.[1])
  const last = found?.[2] === "" ? undefined : Number(found?.[2])
  const isRange = found !== null && first <= (last ?? first) && (last ?? first) <= SEED_LIMIT
  return isRange
    ? Result.succeed({ first, last })
    : Result.fail(`"${text}" is not A..B, two ascending numbers from 0 to ${SEED_LIMIT}`)
}

const seed = Flag.integer(0, SEED_LIMIT)

export const sim = {
  seeds: {
    ...Flag.refine(Flag.anyText("A..B"), parseRange),
    otherwise: `${DEFAULT_SEEDS.first}..${DEFAULT_SEEDS.last}`,
    help: "the seeds from A to B"
  },
  minutes: {
    ...Flag.restrict(
      Flag.quantity("M", "a number", toNumber),
      `a number above 0, up to ${MINUTES_LIMIT}`,
      (value) => value > 0 && value <= MINUTES_LIMIT
    ),
    help: "run for M minutes, from the start of the seed range"
  },
  seed: { ...seed, help: "one seed: print its scenario with all faults, and run it" },
  application: {
    ...Flag.choice(APPLICATIONS),
    placeholder: "NAME",
    otherwise: "cache",
    help: "what clients use. cache: strings and hashes. types: also lists, sets, sorted sets, " +
      "streams and scripts. clients: also processes that use connect(). redis: also Redis " +
      "clients of the nodes' servers"
  },
  nodes: { ...nodes, otherwise: "random for each seed", help: `1 to ${Members.MEMBERS_LIMIT}` },
  workers: {
    ...Flag.integer(1, WORKERS_LIMIT, "W"),
    default: availableParallelism(),
    otherwise: "one a core",
    help: "threads; 1 runs in the main thread"
  },
  twice: { ...Flag.toggle, help: "run each seed twice, and compare the traces" },
  shrink: {
    ...Flag.toggle,
    help: "reduce the first failure, write it to a replay file, and describe it"
  },
  replay: { ...file, help: "run a file that --shrink wrote" },
  trace: { ...Flag.text("FILE"), help: "show the first failure, or the only run, as an HTML page" },
  json: { ...Flag.toggle, help: "a line of JSON for each failure, and one for the summary" }
} satisfies Flags.Table

export const demo = {
  seed: { ...seed, default: 1, help: "the random seed: each seed gives a different run" },
  nodes: {
    ...Flag.refine(Flag.choice(["3", "5"]), (count) => Result.succeed(Number(count) as 3 | 5)),
    placeholder: "N",
    default: 3,
    help: "3 or 5"
  }
} satisfies Flags.Table

export const all = [node, doctor, dev, wal, recover, restore, importing, sim, demo]
