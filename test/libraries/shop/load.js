import { cacheLife, cacheTag } from "next/cache"
import { plain } from "../site/plain.js"
import { secondsOf } from "./rows.js"

export const fetched = async (id) => {
  const next = { tags: [id], revalidate: secondsOf(id) }
  const response = await fetch(`${process.env.SOURCE}/${id}`, { cache: "force-cache", next })
  if (!response.ok) throw new Error("the source has failed")
  return response.text()
}

async function used(id) {
  "use cache"
  cacheTag(id)
  cacheLife({ revalidate: secondsOf(id), expire: 86_400 })
  return plain(id)
}

export const load = process.env.BUILD.endsWith("components") ? used : fetched
