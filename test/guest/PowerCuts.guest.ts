/**
 * Clusters of one node, so that no peer can hide a loss (files/writer.mjs). A cut drops the guest's
 * page cache and what its disks have not flushed, but tears no sector.
 */
import { afterAll, assert, expect, it } from "vitest"
import { Guest } from "./Guest.ts"

const FOLDERS = ["/ext4/always", "/ext4/everysec", "/xfs/always", "/xfs/everysec"]

/** How many writes each node acknowledges at least, after each boot. The last boot only reads. */
const WRITES = [26, 40, 52, 70, 1]

interface Report {
  readonly data: string
  readonly found?: ReadonlyArray<number>
  readonly acknowledged?: number
}

const guest = new Guest()
const reportsOf = (folder: string) => guest.reports<Report>().filter(({ data }) => data === folder)

afterAll(() => guest.remove())

it("after four power cuts, nodes start unaided, with all writes that they have synced", async () => {
  const acknowledged = new Map<string, number>()
  let lostUnsynced = 0
  for (const [cuts, writes] of WRITES.entries()) {
    await guest.boot("/opt/shell.sh")
    if (cuts === 0) await guest.run("mkfs.ext4 -q /dev/vdb; mkfs.xfs -q /dev/vdc")
    await guest.run(
      "mkdir /ext4 /xfs; mount /dev/vdb /ext4; mount /dev/vdc /xfs; ulimit -n 65536",
      `node /opt/writer.mjs ${FOLDERS.join(" ")} &> /dev/ttyS0 &`
    )
    await guest.awaits(() => FOLDERS.every((folder) => reportsOf(folder).length > writes))
    await guest.cutPower()
    for (const folder of FOLDERS) {
      const reports = reportsOf(folder)
      const found = reports[0]!.found!
      const lost = Math.max(0, (acknowledged.get(folder) ?? 0) - found.length)
      const where = `${folder} after cut ${cuts}`
      assert.deepStrictEqual(found, found.map((_, at) => at + 1), where)
      if (folder.endsWith("always")) assert.strictEqual(lost, 0, where)
      else lostUnsynced += lost
      acknowledged.set(folder, reports.at(-1)!.acknowledged!)
    }
  }
  expect(lostUnsynced, "a cut that loses no unsynced write proves nothing").toBeGreaterThan(0)
})
