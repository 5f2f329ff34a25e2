// Reads the certificate that a member presents to its clients.
import { connect } from 'node:tls';
import { resolver } from '../../foundation/platform/dns/resolver.ts';
import { tunnelTo } from '../../foundation/platform/tunnels.ts';
import { firstToExpire, pathOf, presentedWith } from '../../foundation/platform/x509/path.ts';
import { serverNameOf } from '../../foundation/platform/x509/trust.ts';
import type { CertificateObservation } from './observation.ts';

/**
 * The first certificate of the server's chain to expire, or undefined without TLS. The client
 * verifies the chain separately.
 */
export function certificateOf(
  endpoint: string,
  timeoutMs: number,
): Promise<CertificateObservation | undefined> {
  if (!endpoint.startsWith('https://')) return Promise.resolve(undefined);
  const { hostname, port } = new URL(endpoint);
  const host = hostname.replace(/^\[|\]$/g, '');
  return new Promise((resolve) => {
    const options = {
      host,
      port: Number(port),
      path: tunnelTo(host, Number(port)),
      lookup: resolver.lookup,
      servername: serverNameOf(host),
      rejectUnauthorized: false,
    };
    const socket = connect(options, () => {
      const certificate = firstToExpire(pathOf(presentedWith(socket.getPeerX509Certificate()), []));
      socket.destroy();
      resolve(
        certificate && {
          subject: certificate.subject.replaceAll('\n', ', '),
          notBeforeMs: certificate.validFromDate.getTime(),
          notAfterMs: certificate.validToDate.getTime(),
        },
      );
    });
    socket.setTimeout(timeoutMs, () => socket.destroy());
    socket.on('error', () => resolve(undefined));
    socket.on('close', () => resolve(undefined));
  });
}
