/**
 * The programs of the last release's manual that the working tree breaks on purpose. Each is
 * `{ program, action }`: the name that `.ci/long released` prints for it, and a quotation of its
 * required action in the changelog.
 */
export const BROKEN = []
