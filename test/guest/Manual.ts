/** What an operator types, word for word, but with 127.0.0.x in place of the addresses. */
import { recipesOf } from "../process/deploy/Recipes.ts"

export const blocksOf = (heading: string): ReadonlyArray<string> =>
  recipesOf(heading).map((code) => code.replaceAll("10.0.0.", "127.0.0."))

export const IN_PACKAGE = "cd /usr/local/lib/node_modules/raftcache"

export const MAKE_SECRETS = `mkdir /etc/raftcache
  for name in password cluster-secret; do
    (umask 077; openssl rand -hex 32 > /etc/raftcache/$name)
  done`

/** The default timeouts are too short for an emulated processor. */
export const TIMEOUTS = ["RAFTCACHE_ELECTION_TIMEOUT=6000", "RAFTCACHE_HEARTBEAT=2000"]

export const CLI = "REDISCLI_AUTH=$(</etc/raftcache/password) redis-cli -e"

/** The start of the first or the second node by hand, in the background. */
export const byHand = (node: 1 | 2, data: string, peers = "$&"): string =>
  `${TIMEOUTS.join(" ")} ` + blocksOf("Start the nodes")[0]!
    .replace(/(--id n|--redis 127\.0\.0\.)1/g, (_, flag) => flag + node)
    .replace(/(?<=--peers )\S+/, peers)
    .replace("/var/lib/raftcache", data) +
  ` &> /run/n${node}.log & echo $! > /run/n${node}.pid`

export const stopByHand = (node: 1 | 2): string =>
  `kill $(</run/n${node}.pid); tail --pid $(</run/n${node}.pid) -f /dev/null`

/** Sets `count` keys to values of 100 KB. */
export const fill = (count: number): string =>
  `redis-benchmark -a $(</etc/raftcache/password) -t set -d 100000 -r 100000000 -c 4 -n ${count} --csv`
