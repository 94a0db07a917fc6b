import { connection } from "next/server"
import { fetched, load } from "../../../../../load.js"

export async function GET(_, { params }) {
  await connection()
  const { id, kind } = await params
  return new Response(await { fetch: fetched, load }[kind]?.(id))
}
