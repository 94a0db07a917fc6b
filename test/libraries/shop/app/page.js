import { secret } from "../rows.js"

export default function Page() {
  return <p>{secret()}</p>
}
