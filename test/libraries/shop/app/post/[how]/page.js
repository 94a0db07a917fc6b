import { notFound } from "next/navigation"
import { postOf } from "../../../rows.js"

export const generateStaticParams = () => [{ how: "empty" }, { how: "missing" }]

export default async function Page({ params }) {
  return <p>{postOf((await params).how) || notFound()}</p>
}
