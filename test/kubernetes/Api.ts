/** The API server that control-plane.sh has started. */
import { readFileSync } from "node:fs"

const folder = process.env["CONTROL_PLANE"]
if (folder === undefined) throw new Error("there is no control plane. Run .ci/long kubernetes")

export const readControlFile = (name: string): string =>
  readFileSync(`${folder}/${name}`, "utf8").trim()

const authorization = `Bearer ${readControlFile("token")}`

/** An object of Kubernetes. The API server checks its fields. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Resource = any

/** Resolves to undefined if the object is gone, or if another change came first. */
export const api = async (method: string, path: string, body?: object): Promise<Resource> => {
  const type = method === "PATCH" ? "strategic-merge-patch+json" : "json"
  const response = await fetch(`https://127.0.0.1:6443/api/v1/${path}`, {
    method,
    headers: { authorization, "content-type": `application/${type}` },
    ...body && { body: JSON.stringify(body) }
  })
  const text = await response.text()
  if (response.ok) return JSON.parse(text)
  if ([404, 409].includes(response.status) || text.includes("metadata.uid")) return undefined
  throw new Error(`${method} ${path}: ${text}`)
}

export const list = async (path: string): Promise<Array<Resource>> => (await api("GET", path)).items
