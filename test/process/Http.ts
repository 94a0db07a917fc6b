/** Nodes with `--http`, and requests to that port. */
import type { Node } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"

/** Flags with which each node takes a free port. */
export const ANY_PORT = ["--http", "127.0.0.1:0"]

/** The address that the node's process has logged, without a slash at its end. */
export const urlOf = async (node: Node): Promise<string> =>
  (await node.program.said(/serves HTTP at (http:[^"\s]+)"/))[1]!

export const get = async (node: Node, path: string): Promise<readonly [number, string]> => {
  const response = await fetch(`${await urlOf(node)}${path}`)
  return [response.status, await response.text()]
}

/** Asks until the answer has this text. */
export const answers = (node: Node, path: string, text: string) =>
  eventually(async () => {
    const answer = await get(node, path)
    return answer[1].includes(text) ? answer : undefined
  }, () => [`${node.id} did not answer ${path} with ${text}`])
