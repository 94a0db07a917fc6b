import { revalidatePath, revalidateTag } from "next/cache"

export async function POST(request) {
  const { how, what } = await request.json()
  if (how === "path") revalidatePath(what)
  else revalidateTag(what, how === "max" ? "max" : { expire: 0 })
  return new Response("done")
}
