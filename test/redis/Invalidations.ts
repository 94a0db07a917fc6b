/** Reads the push messages of client-side caching (RESP3) as values. */
import * as Reply from "./conversations/Reply.ts"

/** The invalidated keys, all keys, or a broken redirection. */
export type Told = ReadonlyArray<string> | "all" | "broken"

const NIL = "_"

const toTold = ({ items }: Reply.Reply): Told => {
  const [kind, what] = items
  if (kind?.text === "tracking-redir-broken") return "broken"
  return what!.mark === NIL ? "all" : what!.items.map(({ text }) => text)
}

/** The push messages in the received text, without the replies. */
export const read = (said: string): ReadonlyArray<Told> => {
  const told: Array<Told> = []
  for (let at = 0; at < said.length;) {
    const reply = Reply.read(said, at)
    if (reply === undefined) throw new Error(`incomplete: ${JSON.stringify(said.slice(at))}`)
    if (Reply.isPush(reply)) told.push(toTold(reply))
    at += reply.raw.length
  }
  return told
}
