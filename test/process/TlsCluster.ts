/** A cluster that serves only clients with TLS and a certificate. */
import { readFileSync } from "node:fs"
import * as Certificates from "../live/Certificates.ts"
import { Cluster, temporaryFolder } from "./Cluster.ts"

export interface Pem {
  readonly ca: Buffer
  readonly cert: Buffer
  readonly key: Buffer
}

export const flagsOf = ({ certFile, keyFile }: Certificates.Pair): ReadonlyArray<string> => [
  "--tls-cert",
  certFile,
  "--tls-key",
  keyFile
]

/**
 * The nodes are not started. `client` is the certificate for clients, and `pem` has the contents of
 * their files.
 */
export const make = async (size: number, ...more: ReadonlyArray<string>) => {
  const { caFile, issue } = Certificates.authority(temporaryFolder())
  const [server, client] = [issue("node"), issue("client")]
  const pem: Pem = {
    ca: readFileSync(caFile),
    cert: readFileSync(client.certFile),
    key: readFileSync(client.keyFile)
  }
  const flags = [...flagsOf(server), "--tls-ca", caFile, ...more]
  const cluster = await Cluster.make({ flags, size })
  for (const node of cluster.nodes) node.tls = pem
  return { caFile, client, cluster, issue, pem, server }
}

export const start = async (size = 3) => {
  const made = await make(size)
  await made.cluster.complete()
  return made
}
