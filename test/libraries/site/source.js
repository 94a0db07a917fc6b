// The three ways to cache data. Each asks the source of the test, which counts and can hold calls.
import { cacheLife, cacheTag, unstable_cache } from "next/cache"
import { plain } from "./plain.js"

async function used(id, tag) {
  "use cache"
  if (tag !== undefined) cacheTag(tag)
  cacheLife("hours")
  return plain(id)
}

export const kinds = {
  fetch: async (id) => {
    const next = { tags: [id], revalidate: 3600 }
    const response = await fetch(`${process.env.SOURCE}/${id}`, { cache: "force-cache", next })
    if (!response.ok) throw new Error("the source has failed")
    return response.text()
  },
  unstable: (id) => unstable_cache(plain, ["unstable"], { tags: [id], revalidate: 3600 })(id),
  use: (id) => used(id, id.startsWith("untagged") ? undefined : id),
  none: async () => "version=1;"
}
