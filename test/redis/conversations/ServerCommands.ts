/** Requests about the server: its users, its settings, and what tools send. */
import * as fc from "fast-check"
import type { Family } from "./Grammar.ts"
import { anyKey as key, maybe, options, phrase, some, texts, value } from "./Grammar.ts"

const user = texts("default", "Default", "nobody", "")

const setting = texts("slowlog-max-len", "SLOWLOG-MAX-LEN", "databases", "nothing", "")

const settings = some(phrase(setting, texts("128", "x", "-1", "1.5")))

const event = texts("command", "fork", "")

const nobody = fc.oneof(
  phrase("ID", texts("999999", "0", "x")),
  phrase("ADDR", texts("1:2", "")),
  phrase("LADDR", texts("1:2")),
  phrase("USER", texts("nobody")),
  // Not pubsub, which would kill the subscriber of the test itself.
  phrase("TYPE", texts("master", "nope")),
  phrase("NOPE", texts("x"))
)

export const commands: Family = () => ({
  "acl|getuser": phrase("ACL", "GETUSER", user),
  "acl|list": phrase("ACL", "LIST"),
  "acl|users": phrase("ACL", "USERS"),
  "acl|whoami": phrase("ACL", "WHOAMI"),
  "client|getredir": phrase("CLIENT", "GETREDIR"),
  "client|kill": phrase("CLIENT", "KILL", some(nobody)),
  "client|list": phrase("CLIENT", "LIST", options(phrase("TYPE", texts("pubsub", "nope")))),
  "client|unblock": phrase(
    "CLIENT",
    "UNBLOCK",
    texts("999999", "x"),
    maybe(phrase(texts("TIMEOUT", "error", "nope")))
  ),
  "client|unpause": phrase("CLIENT", "UNPAUSE"),
  "command|getkeysandflags": phrase(
    "COMMAND",
    "GETKEYSANDFLAGS",
    texts("get", "SET", "bitfield", "mset", "rename", "ping", "nope"),
    some(key),
    maybe(phrase("GET"), phrase("GET", "u8", "0"))
  ),
  "config|resetstat": phrase("CONFIG", "RESETSTAT"),
  "config|rewrite": phrase("CONFIG", "REWRITE"),
  "config|set": phrase("CONFIG", "SET", settings),
  role: phrase("ROLE"),
  time: phrase("TIME"),
  lastsave: phrase("LASTSAVE"),
  debug: phrase("DEBUG", texts("SLEEP", "OBJECT", "nope"), value),
  // Waits for no replica: there is none, and Redis would wait forever.
  wait: phrase("WAIT", texts("0", "-1", "x", ""), texts("1", "-1", "x", "")),
  "slowlog|get": phrase("SLOWLOG", "GET", maybe(phrase(texts("0", "1", "-1", "-2", "x")))),
  "slowlog|len": phrase("SLOWLOG", "LEN"),
  "slowlog|reset": phrase("SLOWLOG", "RESET"),
  "latency|history": phrase("LATENCY", "HISTORY", event),
  "latency|latest": phrase("LATENCY", "LATEST"),
  "latency|reset": phrase("LATENCY", "RESET", options(phrase(event))),
  "function|stats": phrase("FUNCTION", "STATS"),
  "script|kill": phrase("SCRIPT", "KILL")
})
