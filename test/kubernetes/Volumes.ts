/** A provisioner of volumes that are local to a host, and the files of mounted Secrets. */
import { chownSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs"
import type { Resource } from "./Api.ts"
import { api, list } from "./Api.ts"

export const USER = 1000
const PROVISIONER = "local.test"

/** The labels by which a volume can name its host. Only the last equals the name of the Node. */
export const topologyOf = (host: string) => ({
  "kubernetes.io/hostname": `${host}-label`,
  "topology.kubernetes.io/zone": `${host}-zone`,
  "local.test/node": host
})

export type TopologyKey = keyof ReturnType<typeof topologyOf>

/**
 * Creates a volume for each new claim. Deletes the data of a deleted claim unless it is retained.
 */
export const provision = async (
  namespace: string,
  folder: string,
  key: TopologyKey
): Promise<void> => {
  for (const { metadata, spec } of await list(`namespaces/${namespace}/persistentvolumeclaims`)) {
    const host = metadata.annotations?.["volume.kubernetes.io/selected-node"]
    if (host === undefined || spec.volumeName) continue
    const name = `pvc-${metadata.uid}`
    mkdirSync(`${folder}/${name}/lost+found`, { recursive: true })
    chownSync(`${folder}/${name}`, USER, USER)
    const matchExpressions = [{ key, operator: "In", values: [topologyOf(host)[key]] }]
    await api("POST", "persistentvolumes", {
      metadata: {
        name,
        labels: { namespace },
        annotations: { "pv.kubernetes.io/provisioned-by": PROVISIONER }
      },
      spec: {
        capacity: spec.resources.requests,
        accessModes: spec.accessModes,
        storageClassName: spec.storageClassName,
        persistentVolumeReclaimPolicy: "Delete",
        csi: { driver: PROVISIONER, volumeHandle: name },
        claimRef: { namespace, name: metadata.name, uid: metadata.uid },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } }
      }
    })
  }
  const volumes = await list(`persistentvolumes?labelSelector=namespace=${namespace}`)
  for (const { metadata, spec, status } of volumes) {
    if (status.phase !== "Released" || spec.persistentVolumeReclaimPolicy !== "Delete") continue
    rmSync(`${folder}/${metadata.name}`, { recursive: true, force: true })
    await api("DELETE", `persistentvolumes/${metadata.name}`)
  }
}

export const writeSecret = ({ data, metadata }: Resource, parent: string): string => {
  const folder = `${parent}/secret-${metadata.name}`
  mkdirSync(folder, { recursive: true })
  for (const key of readdirSync(folder)) if (!(key in data)) rmSync(`${folder}/${key}`)
  for (const key of Object.keys(data)) {
    writeFileSync(`${folder}.new`, atob(data[key]), { mode: 0o440 })
    chownSync(`${folder}.new`, 0, USER)
    renameSync(`${folder}.new`, `${folder}/${key}`)
  }
  return folder
}
