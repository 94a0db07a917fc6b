/** HAProxy in front of the nodes of scenario.mjs, started as the manual says. */
import { join } from "node:path"

export const SHIPPED = join(import.meta.dirname, "../../../deploy/haproxy.cfg")

const BIND = "127.0.0.1:6379"

/** Resolves when the proxy has found the leader. */
export const startProxy = async (Program, file, nodes) => {
  const hosts = nodes.map(({ address }, at) => [`N${at + 1}`, address.host])
  const environment = { ...Object.fromEntries(hosts), BIND }
  const proxy = new Program(["-W", "-f", file], { command: "haproxy", environment })
  await proxy.said(/leader\/n\d is DOWN.* 1 active/)
  const processes = nodes.map(({ program }) => program)
  return {
    address: BIND,
    /** As `systemctl reload haproxy` does. */
    async reload() {
      void proxy.signal("SIGUSR2")
      await proxy.said(/Proxy redis stopped/)
    },
    assertKeptRunningNodes() {
      const isDropped = ({ id, running }, at) =>
        running === processes[at] && proxy.output.includes(`redis/${id} is DOWN`)
      if (!nodes.some(isDropped)) return
      throw new Error(`the proxy has closed the connections to a running node:\n${proxy.output}`)
    }
  }
}
