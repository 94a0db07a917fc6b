/** Two clusters behind a real Envoy, which runs deploy/envoy.yaml with other addresses. */
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"

const SHIPPED = readFileSync(new URL("../../deploy/envoy.yaml", import.meta.url), "utf8")
const PASSWORDS = { PASSWORD: "front", PASSWORD_A: "first", PASSWORD_B: "second" }

const configOf = (clusters, [front, ...inner]) =>
  SHIPPED
    .replace("0.0.0.0, port_value: 6379", `127.0.0.1, port_value: ${front}`)
    .replace(/\b640([12])\b/g, (_, number) => inner[number - 1])
    .replace(/10\.0\.(\d)\.(\d), port_value: 6379(.*)7180/g, (_, cluster, node, between) => {
      const { httpPort, redisPort } = clusters[cluster - 1].nodes[node - 1]
      return `127.0.0.1, port_value: ${redisPort}${between}${httpPort}`
    })

/** `harness` has what test/process exports. `startEnvoy` takes arguments and an environment. */
export const start = async (harness, startEnvoy) => {
  const { Cluster, eventually, freePorts, RespClient, temporaryFolder } = harness
  const doorOf = (port, password) => ({
    port,
    password,
    url: `redis://:${password}@127.0.0.1:${port}`,
    connect: async () => {
      const client = await RespClient.connect(port)
      await client.send("AUTH", password)
      return client
    }
  })
  const clusters = []
  for (const password of [PASSWORDS.PASSWORD_A, PASSWORDS.PASSWORD_B]) {
    const { nodes } = await Cluster.make({ flags: ["--election-timeout", "1000"] })
    for (const node of nodes) {
      const [httpPort] = await freePorts(1)
      Object.assign(node, { httpPort, door: doorOf(node.redisPort, password) })
    }
    clusters.push({ nodes, ...nodes[0].door })
  }
  const ready = async (node) => {
    const http = `127.0.0.1:${node.httpPort}`
    const environment = { RAFTCACHE_HTTP: http, RAFTCACHE_REQUIREPASS: node.door.password }
    if (node.running === undefined) await node.start({ environment })
    await eventually(async () => (await fetch(`http://${http}/readyz`)).ok || undefined)
  }
  const startProxy = async (behind = clusters, password = PASSWORDS.PASSWORD) => {
    const [ports, file] = [await freePorts(3), join(temporaryFolder(), "envoy.yaml")]
    writeFileSync(file, configOf(behind, ports))
    const envoy = startEnvoy(["-c", file, "--concurrency", "2", "--disable-hot-restart"], {
      ...PASSWORDS,
      PASSWORD: password
    })
    await envoy.said(/starting workers/)
    const door = doorOf(ports[0], PASSWORDS.PASSWORD)
    return { ...door, envoy, client: await eventually(() => door.connect().catch(() => undefined)) }
  }
  const proxy = await startProxy()
  /** Starts the nodes that are down, and waits until the proxy reaches both clusters. */
  const heal = async () => {
    await Promise.all(clusters.flatMap(({ nodes }) => nodes).map(ready))
    const probes = [..."abcdefgh"].map((key) => ["PFCOUNT", `probe ${key}`])
    const isServed = async () => (await proxy.client.sendAll(probes)).every((reply) => reply === 0)
    await eventually(async () => await isServed() || undefined)
  }
  await heal()
  return { clusters, heal, proxy, startProxy }
}
