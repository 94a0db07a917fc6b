/** A machine whose own name has a loopback address, as Debian and Ubuntu install it. */
import { afterEach, expect, it } from "vitest"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { MAIN, Program } from "./Program.ts"

afterEach(cleanUp)

const RESOLVER = `data:text/javascript,import Dns from "node:dns";
  const { lookup } = Dns;
  Dns.lookup = (name, ...rest) => lookup("127.0.0.1", ...rest)`

it.each([
  ["cache1", ["--bind", "--http", "--redis"]],
  ["localhost", []],
  ["n1.localhost", []],
  ["127.0.0.1", []]
])("a node at %s warns that it listens on loopback only, and names %j", async (host, flags) => {
  const [peer, redis, http] = (await freePorts(3)).map((port) => `${host}:${port}`)
  const words = `--id n1 --peers n1=${peer} --redis ${redis} --http ${http} --protected-mode no`
  const node = new Program(
    ["--import", RESOLVER, MAIN, ...words.split(" "), "--data", temporaryFolder()],
    { command: process.execPath }
  )
  await node.said(/serves requests/)
  const warnings = node.output.matchAll(/other machines cannot reach .*127\.0\.0\.1.* (--\w+)/g)
  expect([...warnings].map(([, flag]) => flag).sort()).toEqual(flags)
})
