/** Evaluates the recipes as the manual prints them. */
import { readFileSync } from "node:fs"
import { join } from "node:path"

const codeOf = (page, pattern) =>
  pattern.exec(readFileSync(join(import.meta.dirname, "../../../docs", page), "utf8"))[0]

const evaluate = (code, given = {}) => {
  const scope = { password: process.env.REDIS_PASSWORD, ...given }
  return new Function(...Object.keys(scope), code)(...Object.values(scope))
}

const recipe = (pattern) => codeOf("redis-clients.md", pattern)

/** Returns a function for each mode, which takes the nodes and returns a client. */
export const ioredis = (Redis) => {
  const code = recipe(/^\/\/ ioredis.*?\/\/ node-redis\n/ms)
    .replace(/^new /gm, "modes[modes.length] = (nodes) => new ")
  const [Service, Cluster, Sentinel] = evaluate(`${code}return modes`, { Redis, modes: [] })
  return { Cluster, Sentinel, Service }
}

export const ping = (subscriber) => evaluate(recipe(/^setInterval.*ping.*/m), { subscriber })

export const read = (subscriber) => evaluate(recipe(/^setInterval.*exists.*/m), { subscriber })

export const nodeRedis = ({ createSentinel }, nodes, error) =>
  evaluate(`return ${recipe(/createSentinel\(.*?(?=```)/s)}`, {
    createSentinel,
    nodes,
    console: { error }
  })

export const bullMq = (Redis, nodes) =>
  evaluate(`${codeOf("queues.md", /^const connection.*?\n\n/ms)}return connection`, {
    Redis,
    nodes
  })

export const bull = (Redis, connection) =>
  evaluate(`${codeOf("queues.md", /^const createClient.*?(?=```)/ms)}return { createClient }`, {
    Redis,
    connection
  })

export const workerOptions = (connection) =>
  evaluate(`return ${codeOf("queues.md", /(?<=^new Worker.*)\{.*\}/m)}`, { connection })

export const within = evaluate(`${recipe(/^const within.*?\n\n/ms)}return within`)

/** The block of another language that begins with this comment. */
export const blockOf = (comment) =>
  codeOf("other-languages.md", new RegExp(`^${comment}\\b.*?(?=\`\`\`)`, "ms"))

export const RQ_WORKER = codeOf("other-languages.md", /rq worker .*/).split(" ")
