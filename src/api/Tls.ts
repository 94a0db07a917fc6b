/** The options that mean the same as in Node's `tls.connect`. `S` is the type of a secret. */

/** A text in the PEM format, or its bytes. */
export type Pem = string | Uint8Array

export type TlsVersion = "TLSv1" | "TLSv1.1" | "TLSv1.2" | "TLSv1.3"

/** A `Buffer` where the types of Node.js are installed. */
type Bytes = typeof globalThis extends { Buffer: { alloc(size: number): infer B } } ? B : Uint8Array

type Names = Partial<Record<"C" | "CN" | "L" | "O" | "OU" | "ST", string | Array<string>>>

/** As in `node:tls`, whose types an application need not have. */
export interface PeerCertificate {
  readonly subject: Names
  readonly subjectaltname?: string
  readonly issuer: Names
  readonly ca: boolean
  readonly serialNumber: string
  readonly valid_from: string
  readonly valid_to: string
  readonly fingerprint: string
  readonly fingerprint256: string
  readonly fingerprint512: string
  readonly pubkey?: Bytes
  readonly raw: Bytes
}

/** For either end of a connection. */
export interface TlsSettings<S = string> {
  /** Decrypts the private key. */
  readonly passphrase?: S | undefined
  readonly minVersion?: TlsVersion | undefined
  readonly maxVersion?: TlsVersion | undefined
  readonly ciphers?: string | undefined
  readonly ecdhCurve?: string | undefined
  readonly sigalgs?: string | undefined
  readonly secureOptions?: number | undefined
  /** Lists of revoked certificates. */
  readonly crl?: Pem | ReadonlyArray<Pem> | undefined
}

/** How a server checks the certificates of clients, if it has no `caFile`. */
export interface TlsServerSettings<S = string> extends TlsSettings<S> {
  /** The CA certificates with which the server verifies clients. It needs `requestCert`. */
  readonly ca?: Pem | ReadonlyArray<Pem> | undefined
  /** Demands a certificate from a CA in `ca`, unless `rejectUnauthorized` is false. */
  readonly requestCert?: boolean | undefined
  readonly rejectUnauthorized?: boolean | undefined
}

/** TLS settings of the side that opens the connection. */
export interface TlsClientSettings<S = string> extends TlsSettings<S> {
  /** The name that the certificates of all nodes must have. Default: the host of each address. */
  readonly servername?: string | undefined
  /** Replaces the check of that name. It refuses a node by returning an error. */
  readonly checkServerIdentity?:
    | ((host: string, certificate: PeerCertificate) => Error | undefined)
    | undefined
  /** The certificate of a node is always verified against the CAs, so `false` is an error. */
  readonly rejectUnauthorized?: boolean | undefined
  readonly ALPNProtocols?: ReadonlyArray<string> | undefined
  readonly minDHSize?: number | undefined
}
