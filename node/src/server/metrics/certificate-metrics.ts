// When the certificates end that new connections are shown: for an alert on a renewal that did not happen.
import type { Registry } from 'prom-client';
import type { Certificates } from '../tls/certificates.ts';
import { showGauge } from './show.ts';

/** Reads the certificates in use whenever Prometheus asks for the metrics; without TLS there is no such metric. */
export function showCertificates(registry: Registry, certificates: Certificates): void {
  showGauge(
    registry,
    'binnacle_certificate_expiry_timestamp_seconds',
    'Unix time at which the certificate ends that is shown to clients (server) and to peers (peer).',
    () => {
      const { live, client, peer } = certificates;
      const used = { server: live?.server.current ?? client, peer: live?.peer.current ?? peer };
      return Object.entries(used).flatMap(([certificate, files]) =>
        files === undefined
          ? []
          : [[{ certificate }, Date.parse(files.summary().notAfter) / 1000] as const],
      );
    },
  );
}
