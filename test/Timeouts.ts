/** Options for an embedded node that runs in real time, so that a busy machine fails no test. */
export const GENEROUS_TIMEOUTS = { electionTimeout: 2_000, requestTimeout: 120_000 } as const
