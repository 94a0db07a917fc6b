/** All that the layers of Effect need of a node. NodeCode.ts loads it. */
export { layerMemory } from "../../cache/RaftCache.js"
export * as MachineLayers from "../../machine/MachineLayers.js"
export * as RedisServer from "../../redis/server/Server.js"
export * as ServedNode from "./ServedNode.js"
