// Advice for errors on the way to any storage service.
import type { ProxySetting } from '../../../foundation/platform/proxy-settings.ts';

/** The OpenSSL error codes that node:tls reports for an untrusted chain. */
const UNKNOWN_CA = [
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
];
const UNREACHABLE = ['ECONNREFUSED', 'ENOTFOUND', 'EHOSTUNREACH', 'ETIMEDOUT', 'EAI_AGAIN'];

export function networkHint(code: string): string | undefined {
  if (UNREACHABLE.includes(code)) {
    return `the endpoint is unreachable (${code}). Check the URL and any firewall or network policy`;
  }
  if (UNKNOWN_CA.includes(code)) {
    return 'the server certificate is signed by an unknown CA: set NODE_EXTRA_CA_CERTS to the CA file';
  }
  return undefined;
}

export function proxyHint(
  code: string,
  status: number | undefined,
  { variable }: ProxySetting,
): string | undefined {
  const advice = `Check ${variable}, or add the storage host to NO_PROXY`;
  if (status === 407) {
    return `the proxy requires a valid user name and password (HTTP 407). ${advice}`;
  }
  if (code === 'ERR_PROXY_TUNNEL' || status === 502 || status === 504) {
    return `the proxy did not forward the request. ${advice}`;
  }
  return UNREACHABLE.includes(code) ? `the proxy is unreachable (${code}). ${advice}` : undefined;
}
