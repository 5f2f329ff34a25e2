// The names of the entries in a Secret that holds a certificate.

export type TlsKeys = Readonly<Record<'certificate' | 'key' | 'ca', string>>;

export const USUAL_TLS_KEYS: TlsKeys = { certificate: 'tls.crt', key: 'tls.key', ca: 'ca.crt' };
