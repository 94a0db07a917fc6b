/**
 * The script and the style sheet of the trace page (page/), each bundled into one string.
 * `scripts/page.mjs` creates the values. The build writes them to dist/, and vitest loads them in
 * place of this module.
 */
export declare const script: string
export declare const style: string
/** The SHA-256 hash of `script` in base 64, for the Content-Security-Policy of the page. */
export declare const scriptSha256: string
