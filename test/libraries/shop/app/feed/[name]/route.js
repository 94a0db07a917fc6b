import { secret } from "../../../rows.js"

export const generateStaticParams = () => [{ name: "news" }]

export const GET = () => new Response(secret())
