/** The memory that this process uses after its garbage is collected. Needs `--expose-gc`. */
export const used = () => {
  for (let round = 0; round < 4; round++) globalThis.gc()
  const { arrayBuffers, heapUsed, rss } = process.memoryUsage()
  return { counted: heapUsed + arrayBuffers, rss }
}
