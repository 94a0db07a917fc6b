import { updateTag } from "next/cache"
import { cookies } from "next/headers"
import { connect } from "raftcache/promise"
import { SessionStore } from "raftcache/session"

/** Changes a row of the source, if the browser has logged in. */
async function change(form) {
  "use server"
  const id = /^s:([^.]+)/.exec((await cookies()).get("connect.sid")?.value)?.[1]
  const cache = await connect(process.env.CACHE_AT)
  const session = await new SessionStore(cache).get(id).finally(cache.close)
  if (session?.user === undefined) throw new Error("log in first")
  await fetch(`${process.env.SOURCE}/${form.get("id")}`, { method: "POST" })
  updateTag(form.get("id"))
}

export default function Page() {
  return <form action={change}><input name="id" /></form>
}
