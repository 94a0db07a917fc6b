import { updateTag } from "next/cache"

async function update(tag) {
  "use server"
  updateTag(tag)
}

export default function Page() {
  return <form action={update} />
}
