/**
 * Tells a change of a figure from chance. A sample is the list of a figure's values, one for each
 * seed. `npm run harm -- --noise` shows whether the thresholds suffice.
 */
import { FIGURES } from "./Tally.mjs"

/** A row gets the next number of seeds only while one of its figures seems to differ. */
export const SEEDS = [2, 5, 10]

/** A change must exceed this share of the smaller mean. */
const LEAST_SHARE = 0.2

/**
 * Chance does not explain means that are more than `LEAST_ERRORS` standard errors apart (Welch's
 * t), or samples of which one is higher in a share `LEAST_PAIRS` of all pairs (Mann and Whitney's
 * U). The second test finds a harm that is always there, but whose size varies much.
 */
const LEAST_ERRORS = 5
const LEAST_PAIRS = 0.98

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
  if (FIGURES[figure].breaksPromise) return true
  const error = Math.sqrt(varianceOfMean(before) + varianceOfMean(after))
  const higher = meanOf(
    after.flatMap((one) => before.map((other) => (1 + Math.sign(one - other)) / 2))
  )
  return Math.abs(meanOf(after) - meanOf(before)) > LEAST_ERRORS * error ||
    Math.max(higher, 1 - higher) >= LEAST_PAIRS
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
