/** Forwards connections from a port of 127.0.0.1 to another address, until the test ends. */
import { once } from "node:events"
import * as Net from "node:net"
import { onTestFinished } from "vitest"

/** Returns a function that gives all bytes that have passed so far, in both directions. */
export const relay = async (
  port: number,
  to: Net.TcpNetConnectOpts,
  delayMillis = 0
): Promise<() => Buffer> => {
  const passed: Array<Buffer> = []
  const server = Net.createServer((near) => {
    const far = Net.connect(to)
    for (const [one, other] of [[near, far], [far, near]] as const) {
      one.on("error", () => other.destroy()).on("data", (bytes: Buffer) => passed.push(bytes))
      if (delayMillis === 0) one.pipe(other)
      else {
        one.setNoDelay()
          .on("data", (bytes: Buffer) => setTimeout(() => other.write(bytes), delayMillis))
          .on("end", () => setTimeout(() => other.end(), delayMillis))
      }
    }
  })
  await once(server.listen(port, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close())
  return () => Buffer.concat(passed)
}
