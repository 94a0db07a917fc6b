/** The version of this package. A test checks that package.json states the same one. */
export const VERSION = "0.14.0"
