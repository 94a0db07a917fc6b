/**
 * Tells a change of a figure from chance. A sample is the list of a figure's values, one for each
 * seed. `npm run harm -- --noise` shows whether the thresholds suffice.
 */
import { FIGURES } from "./Tally.mjs"

/** A row gets the next number of seeds only while one of its figures seems to differ. */
export const SEEDS = [2, 5, 10]

/** A change must exceed this share of the smaller mean, and so many standard errors (Welch's t). */
const LEAST_SHARE = 0.2
const LEAST_ERRORS = 5

export const meanOf = (sample) => sample.reduce((sum, value) => sum + value, 0) / sample.length

const varianceOfMean = (sample) => {
  const mean = meanOf(sample)
  return meanOf(sample.map((value) => (value - mean) ** 2)) / (sample.length - 1)
}

/** Whether the means are so far apart that it would matter. */
export const seemsToDiffer = (figure, before, after) => {
  const [one, other] = [meanOf(before), meanOf(after)]
  const { breaksPromise, least } = FIGURES[figure]
  return Math.abs(one - other) >
    (breaksPromise ? 0 : Math.max(least, LEAST_SHARE * Math.min(one, other)))
}

const differs = (figure, before, after) => {
  if (!seemsToDiffer(figure, before, after)) return false
  const error = Math.sqrt(varianceOfMean(before) + varianceOfMean(after))
  return FIGURES[figure].breaksPromise ||
    Math.abs(meanOf(after) - meanOf(before)) > LEAST_ERRORS * error
}

/** Returns `{ word, reason }` if the figure differs. `prices` are those of Prices.mjs. */
export const judge = ({ after, before, figure, row }, prices) => {
  if (!differs(figure, before, after)) return undefined
  if (meanOf(after) < meanOf(before)) return { word: "better" }
  const price = prices.find((each) =>
    each.rows.test(row) && each.figure === figure && meanOf(after) <= each.upTo
  )
  return price === undefined ? { word: "worse" } : { word: "accepted", reason: price.reason }
}
