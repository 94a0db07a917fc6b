/**
 * Renders a simulated run as an HTML page: a timeline with a lane for each node, messages as
 * arrows, and the violation in words. The page is one file that loads nothing else, so that it can
 * be attached to an issue and still be opened years later. Its script is in page/.
 */
import { html } from "../../base/Html.ts"
import * as PageBundle from "./PageBundle.ts"
import type { Report } from "./Report.ts"
import * as TracePageData from "./TracePageData.ts"

const help: ReadonlyArray<readonly [keys: ReadonlyArray<string>, what: string]> = [
  [["←", "→"], "previous or next event (with a filter: previous or next match)"],
  [["↑", "↓"], "previous or next event of the same node or client"],
  [["PageUp", "PageDown"], "100 events back or forward"],
  [["Home", "End"], "first or last event"],
  [["v"], "the violation"],
  [["f", "F"], "next or previous fault"],
  [["l", "L"], "next or previous election of a leader"],
  [["m"], "jump between the sending and the arrival of a message"],
  [["+", "-"], "zoom in or out (or the mouse wheel)"],
  [["<", ">"], "scroll to earlier or later events (or drag, or shift and wheel)"],
  [["z"], "zoom to the events around the cursor"],
  [["0"], "show the whole run"],
  [["/"], "filter events by text; Escape clears the filter"],
  [["?"], "this help"]
]

const helpRows = help.map(([keys, what]) =>
  `<dt>${keys.map((key) => html`<kbd>${key}</kbd>`.source).join(" ")}</dt><dd>${what}</dd>`
).join("\n")

const buttons = [
  ["ArrowLeft", "‹", "previous event"],
  ["ArrowRight", "›", "next event"],
  ["v", "violation", "go to the violation"],
  ["f", "fault", "next fault"],
  ["l", "election", "next election"],
  ["-", "−", "zoom out"],
  ["+", "+", "zoom in"],
  ["z", "zoom here", "show the events around the cursor"],
  ["0", "whole run", "show the whole run"],
  ["?", "?", "help"]
].map(([key, text, label]) =>
  `<button type="button" data-key="${key}" aria-label="${label}" title="${label}">${text}</button>`
).join("\n")

const body = `<header>
<h1 id="title"></h1>
<span id="facts"></span>
<nav>
${buttons}
</nav>
</header>
<div id="stage">
<canvas id="timeline" role="img" aria-label="Timeline of the run; event list below"></canvas>
<div id="tip" hidden></div>
</div>
<aside>
<div id="verdict"><strong id="verdict-title"></strong><p id="verdict-text"></p></div>
<p class="hint">Repeat this run with</p>
<code id="command"></code>
<h2>Event</h2>
<p id="position"></p>
<p id="description" aria-live="polite"></p>
<h2>Nodes after this event</h2>
<table>
<thead><tr><th></th><th>role</th><th>term</th><th>leader</th><th>last</th><th>commit</th>
<th>applied</th></tr></thead>
<tbody id="nodes"></tbody>
</table>
<h2 id="logs-title"></h2>
<div><canvas id="logs" role="img" aria-label="The last log entries of each node"></canvas></div>
<p class="hint">The vertical bar marks the commit index. Applied entries are underlined.</p>
<div id="search">
<input id="filter" type="search" placeholder="Filter events ( / )" aria-label="Filter events">
<span id="matches" role="status"></span>
</div>
<h2>Nearby events</h2>
<ol id="nearby"></ol>
<details id="scenario"><summary>Scenario</summary><pre></pre></details>
<details id="marks"><summary>Coverage marks</summary><pre></pre></details>
</aside>
<footer><div id="legend"></div></footer>
<dialog id="help">
<h2>Keys</h2>
<dl>
${helpRows}
</dl>
<form method="dialog"><button>Close</button></form>
</dialog>`

/**
 * The Content-Security-Policy. The page loads nothing and runs no script but its own, whatever
 * texts a run contains.
 */
const POLICY =
  `default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${PageBundle.scriptSha256}'`

/**
 * Returns the page as HTML. `texts.command` is the command that repeats the run. For a report
 * without a trace, the page says that none was recorded.
 *
 * ```ts
 * const report = Simulation.simulate({ seed: 7, record: "everything" })
 * writeFileSync("run.html", TracePage.render(report, { title: "seed 7", command: "npm test" }))
 * ```
 */
export const render = (
  report: Report,
  texts: { title: string; command: string }
): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
${html`<title>${texts.title}</title>`.source}
<style>${PageBundle.style}</style>
</head>
<body>
${body}
<script type="application/json" id="data">${TracePageData.encode(report, texts)}</script>
<script>${PageBundle.script}</script>
</body>
</html>
`
