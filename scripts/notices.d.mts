export declare const noticesOf: (base: string, inputs: ReadonlyArray<string>) => string
