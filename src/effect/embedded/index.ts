/** All that the layers of Effect need of a node. NodeCode.ts loads it. */
export { layerMemory } from "../../cache/RaftCache.ts"
export * as MachineLayers from "../../machine/MachineLayers.ts"
export * as RedisServer from "../../redis/server/Server.ts"
export * as ServedNode from "./ServedNode.ts"
