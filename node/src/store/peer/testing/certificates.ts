// TLS settings for test members.
import tls from 'node:tls';
import type { Authority, PemPair } from '../../../foundation/platform/testing/certificates.ts';
import type { PeerTls } from '../options.ts';

/**
 * TLS options for a member that presents `current.pair` and trusts `authority`. The pair can be
 * replaced at run time.
 */
export function tlsOptions(
  current: { pair: PemPair },
  authority: Authority,
  more: Partial<PeerTls> = {},
): PeerTls {
  const context = (): tls.SecureContext =>
    tls.createSecureContext({
      cert: current.pair.certificate,
      key: current.pair.key,
      ca: authority.pem,
    });
  return {
    clientOptions: () => ({ secureContext: context() }),
    serverContext: context,
    ...more,
  };
}
