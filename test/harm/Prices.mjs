/**
 * The prices that were accepted since the last release. `npm run harm` prints them, and does not
 * count them as worse. Each is `{ rows, figure, upTo, reason }`: a pattern of the rows' names, the
 * name of a figure, the highest mean that is accepted for it, and what users get in return.
 */
export const PRICES = []
