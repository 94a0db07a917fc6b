import { notFound, redirect } from "next/navigation"
import { load } from "../../../load.js"
import { builtIn } from "../../../rows.js"

export const generateStaticParams = () => builtIn("item").map((id) => ({ id }))

export default async function Page({ params }) {
  const text = await load((await params).id)
  if (text.endsWith("missing")) notFound()
  if (text.endsWith("moved")) redirect("/")
  return <p>{text}</p>
}
