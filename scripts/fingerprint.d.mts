export declare const fingerprintOf: (root: string) => string
