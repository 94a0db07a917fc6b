/**
 * The status page: the cluster as one node knows it, and the last minutes of that node. The node
 * renders all of it, so the page needs its script only to stay current.
 */
import type { Html } from "../../base/Html.ts"
import { html } from "../../base/Html.ts"
import { VERSION } from "../../live/Version.ts"
import type { MemberStatus, Status } from "../../node/Node.ts"
import * as Diagnosis from "../doctor/Diagnosis.ts"
import type { Info } from "../doctor/MetricChecks.ts"
import type { Sample } from "./History.ts"
import * as PageAssets from "./PageAssets.ts"
import * as Plot from "./Plot.ts"

const COUNT: Plot.Unit = { step: 1000, names: ["", " k", " M"] }

const BYTES: Plot.Unit = { step: 1024, names: [" B", " KiB", " MiB", " GiB", " TiB"] }

const plots: ReadonlyArray<Plot.Plot> = [
  {
    title: "Throughput",
    unit: COUNT,
    lines: { "commands/s": (it) => it.commandsPerSecond, "errors/s": (it) => it.errorsPerSecond }
  },
  {
    title: "Latency",
    unit: { step: 1000, names: [" µs", " ms", " s"] },
    lines: { "median": (it) => it.medianMicros, "99th percentile": (it) => it.p99Micros }
  },
  {
    title: "Memory",
    unit: BYTES,
    lines: { "keys": (it) => it.usedBytes, "process": (it) => it.residentBytes }
  },
  {
    title: "Hit ratio",
    unit: { step: 1000, names: [" %"] },
    lines: { "hits": (it) => it.hitPercent }
  },
  { title: "Keys", unit: COUNT, lines: { "keys": (it) => it.keys } },
  { title: "Evictions", unit: COUNT, lines: { "keys/s": (it) => it.evictionsPerSecond } }
]

const entries = (count: number): string =>
  count === 0 ? "none" : `${count.toLocaleString("en")} ${count === 1 ? "entry" : "entries"}`

/** Only the leader knows the lag of others. A follower knows what it has yet to apply. */
const lagOf = ({ behind, id }: MemberStatus, status: Status): Html => {
  // The member has confirmed nothing to this leader, whatever its log holds.
  if (behind === status.lastIndex) return html`<span class="dim">unknown</span>`
  const lag = behind ?? (id === status.id ? status.commitIndex - status.appliedIndex : undefined)
  return lag === undefined
    ? html`<span class="dim">known to the leader</span>`
    : html`${entries(lag)}`
}

const UP = html`<td class="good">● up</td>`
const DEAD = html`<td class="bad"><b>✕ dead</b> <span class="dim">or cut off</span></td>`

const rowOf = (member: MemberStatus, status: Status): Html => {
  const { address, id, role } = member
  const isSelf = id === status.id
  return html`<tr>
    <th scope="row">${id} <span class="dim">${isSelf ? "this node" : ""}</span></th>
    <td>${id === status.leader ? html`<b>leader</b>` : role.toLowerCase()}</td>
    ${status.connected.includes(id) ? UP : DEAD}
    <td>${lagOf(member, status)}</td>
    <td>${address}</td></tr>`
}

const memoryOf = (info: Info): string => {
  const [used, limit] = [Number(info["used_memory"]), Number(info["maxmemory_effective"])]
  return `Memory of the keys: ${Plot.format(used, BYTES)}` + (limit > 0
    ? ` of a limit of ${Plot.format(limit, BYTES)}, policy ${info["maxmemory_policy"]}`
    : ", without a limit")
}

const findingOf = ({ message, severity }: Diagnosis.Finding): Html =>
  severity === "problem"
    ? html`<p class="bad"><b>✕ Problem:</b> ${message}</p>`
    : html`<p class="dim"><b>Note:</b> ${message}</p>`

export const render = (status: Status, info: Info, samples: ReadonlyArray<Sample>): string => {
  const { appliedIndex, id, leader, membership, term } = status
  const headline = leader === undefined ? "No leader" : `${leader} is the leader`
  return html`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${id}: ${headline}</title>
<link rel="icon" href="data:,">
<style>${PageAssets.style}</style>
<p id="silent" class="bad" role="alert" hidden>${id} does not answer. This was its last state:</p>
<main>
  <header>
    <h1 class="${leader === undefined ? "bad" : ""}">${headline}</h1>
    <p class="dim">raftcache ${VERSION} · node ${id} · term ${term} ·
      applied index ${appliedIndex.toLocaleString("en")}</p>
  </header>
  <section id="health">
    ${Diagnosis.ofNode(status, info).map(findingOf)}
    <p>${memoryOf(info)}</p>
  </section>
  <section id="members"><table>
    <thead><tr><th>member</th><th>role</th><th>state</th><th>lag</th><th>peer address</th></thead>
    <tbody>${membership.members.map((member) => rowOf(member, status))}</tbody>
  </table></section>
  ${plots.map((plot) => Plot.render(plot, samples))}
  <footer>The plots show this node only. A dotted line marks a new leader.</footer>
</main>
<script>${PageAssets.script}</script>
</html>
`.source
}
