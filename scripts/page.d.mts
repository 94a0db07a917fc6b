export declare const pageBundle: (onInput?: (input: string) => void) => string
