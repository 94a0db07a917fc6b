/** The style sheet and the script of the status page, and the policy that allows nothing else. */
import { createHash } from "node:crypto"
import { Html } from "../../base/Html.ts"

/** For light and for dark screens. No information is shown by colour alone. */
export const style = new Html(`
:root {
  color-scheme: light dark;
  --page: #f6f7f9; --panel: #fff; --ink: #1b1f24; --dim: #5d6570; --rule: #dfe2e6;
  --good: #0b6e4f; --bad: #c4262e; --first: #2f6fc9; --second: #b4500b;
}
@media (prefers-color-scheme: dark) {
  :root {
    --page: #14171b; --panel: #1a1e23; --ink: #e8eaed; --dim: #9aa4b0; --rule: #2f353d;
    --good: #2fb389; --bad: #ff6b67; --first: #6ea8ff; --second: #f08c3c;
  }
}
body {
  max-width: 1180px; margin: 0 auto; padding: 20px 24px;
  background: var(--page); color: var(--ink);
  font: 15px/1.45 system-ui, sans-serif; font-variant-numeric: tabular-nums;
}
main { display: grid; gap: 16px; grid-template-columns: repeat(auto-fit, minmax(320px, 1fr)) }
header, #health, #members, footer { grid-column: 1 / -1 }
h1 { margin: 0; font-size: 24px }
h2 { margin: 0; font-size: 15px }
p { margin: 2px 0 }
section {
  padding: 14px 16px; overflow-x: auto;
  border: 1px solid var(--rule); border-radius: 8px; background: var(--panel);
}
table { width: 100%; border-collapse: collapse }
th, td { padding: 7px 16px 7px 0; text-align: left }
thead, footer, .dim { color: var(--dim); font-size: 13px; font-weight: 400 }
tbody tr { border-top: 1px solid var(--rule) }
.good { color: var(--good) }
.bad { color: var(--bad) }
.line0 { color: var(--first) }
.line1 { color: var(--second) }
.legend { display: flex; gap: 16px; font-size: 13px; white-space: nowrap }
svg { display: block; width: 100%; margin-top: 8px; overflow: visible }
svg text { fill: var(--dim); font-size: 11px }
svg path { fill: none; stroke: currentColor; stroke-width: 1.5; stroke-linecap: round }
svg .grid { stroke: var(--rule); stroke-width: 1 }
svg .mark { stroke: var(--dim); stroke-width: 1; stroke-dasharray: 2 4 }
#silent { margin-bottom: 16px; font-weight: 600 }
#silent:not([hidden]) + main { opacity: .4 }
`)

/**
 * Loads the page again every second. It replaces only the parts that have changed, so that a
 * selection in the others stays.
 */
export const script = new Html(`
const refresh = async () => {
  const response = await fetch("", { signal: AbortSignal.timeout(3000) })
  if (!response.ok) throw new Error(response.statusText)
  const next = new DOMParser().parseFromString(await response.text(), "text/html")
  const parts = [...next.querySelector("main").children]
  for (const [at, part] of [...document.querySelector("main").children].entries()) {
    if (!part.isEqualNode(parts[at])) part.replaceWith(parts[at])
  }
  document.title = next.title
}
const repeat = async () => {
  document.getElementById("silent").hidden = await refresh().then(() => true, () => false)
  setTimeout(repeat, 1000)
}
setTimeout(repeat, 1000)
`)

const hashOf = ({ source }: Html): string =>
  `'sha256-${createHash("sha256").update(source).digest("base64")}'`

/** The Content-Security-Policy. The image is the empty icon, which saves a request. */
export const POLICY = [
  "default-src 'none'",
  `style-src ${hashOf(style)}`,
  `script-src ${hashOf(script)}`,
  "connect-src 'self'",
  "img-src data:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'"
].join("; ")
