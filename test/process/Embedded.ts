/** A cluster of three applications with embedded nodes (EmbeddedMember.mjs). */
import { join } from "node:path"
import { freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

export const APIS = ["promise", "effect"] as const

const IDS = ["n1", "n2", "n3"]

const script = join(import.meta.dirname, "EmbeddedMember.mjs")

export interface Member {
  readonly program: Program
  /** Resolves with the result of a task of EmbeddedMember.mjs. */
  readonly ask: <A>(task: string, given?: object) => Promise<A>
}

export interface Embedded {
  readonly leader: Member
  readonly followers: ReadonlyArray<Member>
}

/** Resolves when all members serve requests. `options` are those of their nodes. */
export const startEmbedded = async (
  api: typeof APIS[number],
  options: object
): Promise<Embedded> => {
  const folder = temporaryFolder()
  const ports = await freePorts(2 * IDS.length)
  const peers = IDS.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join(",")
  const members = IDS.map((id, at): Member => {
    const port = ports[IDS.length + at]
    const own = JSON.stringify({ ...options, id, peers, data: join(folder, id) })
    return {
      program: new Program([api, String(port), own], { script }),
      ask: async <A>(task: string, given = {}) => {
        const request = { method: "POST", body: JSON.stringify(given) }
        return await (await fetch(`http://127.0.0.1:${port}/${task}`, request)).json() as A
      }
    }
  })
  await Promise.all(members.map(({ program }) => program.said(/takes tasks/)))
  const status = await members[0]!.ask<{ leader: string }>("status")
  const leader = members[IDS.indexOf(status.leader)]!
  return { leader, followers: members.filter((member) => member !== leader) }
}
