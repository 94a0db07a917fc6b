export declare const cached: (
  cache: string,
  name: string,
  fill: (folder: string) => unknown
) => Promise<string>
export declare const find: (commit: string) => Promise<string | undefined>
export declare const checkOut: (commit: string) => Promise<string>
export declare const linkPackages: (tree: string) => Promise<void>
export declare const built: (commit: string) => Promise<string>
