/** Draws one plot of the status page, as SVG. */
import type { Html } from "../../base/Html.ts"
import { html } from "../../base/Html.ts"
import type { Sample } from "./History.ts"
import { SAMPLE_MILLIS, SAMPLES_LIMIT } from "./History.ts"

/** The names of a unit, each `step` times as large as the previous one. */
export interface Unit {
  readonly step: number
  readonly names: ReadonlyArray<string>
}

export interface Plot {
  readonly title: string
  readonly unit: Unit
  /** By their names. A line has a gap where its value is undefined. */
  readonly lines: Readonly<Record<string, (sample: Sample) => number | undefined>>
}

const [LEFT, TOP, RIGHT, BOTTOM] = [56, 16, 340, 146]
const CHARACTER_WIDTH = 7
const WINDOW_MILLIS = SAMPLES_LIMIT * SAMPLE_MILLIS

/** The largest unit that is not above `value`. */
const scaleOf = (value: number, { names, step }: Unit): { size: number; name: string } => {
  const power = Math.max(0, names.findLastIndex((_, at) => step ** at <= value))
  return { size: step ** power, name: names[power]! }
}

export const format = (value: number, unit: Unit): string => {
  const { name, size } = scaleOf(value, unit)
  return `${Number((value / size).toPrecision(3))}${name}`
}

/** A round value for the top of the axis. */
const ceilingOf = (value: number, unit: Unit): number => {
  const { size } = scaleOf(value, unit)
  const decade = size * 10 ** Math.floor(Math.log10(Math.max(1, value / size)))
  return decade * ([1, 2, 4, 6].find((factor) => factor * decade >= value) ?? 10)
}

/** `samples` are in the order of time. The last one is at the right edge. */
export const render = ({ lines, title, unit }: Plot, samples: ReadonlyArray<Sample>): Html => {
  const last = samples.at(-1)
  const ageOf = ({ atMillis }: Sample): number => last!.atMillis - atMillis
  const shown = samples.filter((sample) => ageOf(sample) <= WINDOW_MILLIS)
  const values = Object.values(lines).map((valueOf) => shown.map(valueOf))
  const top = ceilingOf(Math.max(0, ...values.flat().map((value) => value ?? 0)), unit)
  const x = (sample: Sample) => (RIGHT - (RIGHT - LEFT) * ageOf(sample) / WINDOW_MILLIS).toFixed(1)
  const y = (value: number) => (BOTTOM - (BOTTOM - TOP) * value / top).toFixed(1)

  const legend = Object.keys(lines).map((name, line) => {
    const value = values[line]!.at(-1)
    return html`<span class="line${line}">${name}
      <b>${value === undefined ? "–" : format(value, unit)}</b></span>`
  })
  const grid = [0, top / 2, top].map((
    value
  ) => html`<path class="grid" d="M${LEFT} ${y(value)}H${RIGHT}"/>
      <text x="${LEFT - 6}" y="${y(value)}" dy="4" text-anchor="end">${format(value, unit)}</text>`)
  // Of close elections, only the last has a label.
  let freeX = Infinity
  const marks = shown.filter(({ newLeader }) => newLeader !== undefined).toReversed().map(
    (sample) => {
      const line = html`<path class="mark" d="M${x(sample)} ${TOP - 4}V${BOTTOM}"/>`
      if (Number(x(sample)) > freeX) return line
      freeX = Number(x(sample)) - CHARACTER_WIDTH * (sample.newLeader!.length + 1)
      return html`${line}
      <text x="${x(sample)}" y="${TOP - 7}" text-anchor="end">${sample.newLeader!}</text>`
    }
  ).toReversed()
  const paths = values.map((line, index) => {
    // "h0" makes a dot of a value that has no neighbours.
    const steps = line.map((value, at) =>
      value === undefined
        ? ""
        : `${line[at - 1] === undefined ? "M" : "L"}${x(shown[at]!)} ${y(value)}h0`
    )
    return html`<path class="line${index}" d="${steps.join("")}"/>`
  })
  return html`<section><h2>${title}</h2><p class="legend">${legend}</p>
    <svg viewBox="0 0 ${RIGHT} ${BOTTOM + 18}" role="img" aria-label="${title} over time">
      ${grid}${marks}${paths}
      <text x="${LEFT}" y="${BOTTOM + 16}">${WINDOW_MILLIS / 60_000} min ago</text>
      <text x="${RIGHT}" y="${BOTTOM + 16}" text-anchor="end">now</text>
    </svg></section>`
}
