export declare const pageBundle: () => string
