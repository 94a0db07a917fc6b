/** The kubelet's side of `kubectl exec`. The first byte of each message names its stream. */
import { once } from "node:events"
import type { Server } from "node:https"
import { createServer } from "node:https"
import { WebSocketServer } from "ws"
import { readControlFile } from "./Api.ts"
import type { Pod } from "./Pod.ts"

const [OUTPUT, ERRORS, STATUS, END_OF_INPUT] = [1, 2, 3, 255]

export const serveExec = async (find: (name: string) => Pod | undefined): Promise<Server> => {
  const server = createServer({ key: readControlFile("key"), cert: readControlFile("certificate") })
  new WebSocketServer({ server }).on("connection", (socket, request) => {
    const { pathname, searchParams } = new URL(request.url!, "https://127.0.0.1")
    const send = (stream: number, bytes: Buffer) =>
      socket.send(Buffer.concat([Buffer.of(stream), bytes]))
    const end = (status: object) => {
      send(STATUS, Buffer.from(JSON.stringify(status)))
      socket.close(1000)
    }
    const [name, container] = pathname.split("/").slice(-2)
    const pod = find(name!)
    if (!pod?.isRunning || container === "sidecar") {
      return end({ status: "Failure", message: "container not found" })
    }
    const child = pod.exec(searchParams.getAll("command"))
    // A command may end without reading its input.
    child.stdin.on("error", () => {})
    if (!searchParams.has("input")) child.stdin.end()
    socket.on("error", () => child.kill())
    socket.on(
      "message",
      (bytes: Buffer) =>
        bytes[0] === END_OF_INPUT ? child.stdin.end() : child.stdin.write(bytes.subarray(1))
    )
    child.stdout.on("data", (bytes) => send(OUTPUT, bytes))
    child.stderr.on("data", (bytes) => send(ERRORS, bytes))
    child.on("close", (code) => {
      const details = { causes: [{ reason: "ExitCode", message: String(code ?? 137) }] }
      end(
        code === 0
          ? { status: "Success" }
          : { status: "Failure", reason: "NonZeroExitCode", details }
      )
    })
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return server
}
