// Exports the expiry time of the certificates in use, for alerting on missed renewals.
import type { Registry } from 'prom-client';
import type { TlsSummary } from '../../tls/index.ts';
import { registerGaugeVec } from '../../telemetry/index.ts';
import type { OutdatedClient } from '../../../foundation/wire/client-certificates.ts';

type Files = { summary(): Pick<TlsSummary, 'notAfter'> } | undefined;

export interface PresentedCertificates {
  readonly live: Readonly<Record<'server' | 'peer', { readonly current: Files }>> | undefined;
  readonly client: Files;
  readonly peer: Files;
}

/** Reads the certificates on every scrape. The metric is absent without TLS. */
export function registerCertificateMetrics(
  registry: Registry,
  certificates: PresentedCertificates,
): void {
  registerGaugeVec(
    registry,
    'binnacle_certificate_expiry_timestamp_seconds',
    'Unix time at which the certificate presented to clients (server) or to peers (peer) expires, or a CA above it if that is earlier.',
    ['certificate'],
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

export function registerOutdatedClientMetrics(
  registry: Registry,
  read: () => readonly OutdatedClient[],
): void {
  registerGaugeVec(
    registry,
    'binnacle_certificate_outdated_client_expiry_timestamp_seconds',
    'Unix time at which the certificate of a client expires, for up to 100 clients whose certificate is from a CA that is being replaced (old-ca) or has missed its renewal (expiring). Only an authenticated administrator sees the user and address. Requires --tls-dir.',
    ['user', 'address', 'reason'],
    // Clients with hidden names have the same labels, and Prometheus rejects duplicate series.
    () =>
      [...Map.groupBy(read(), (one) => `${one.reason} ${one.address} ${one.user}`).values()].map(
        (same) => {
          const { user, address, reason } = same[0]!;
          const earliestMs = Math.min(...same.map(({ notAfter }) => Date.parse(notAfter)));
          return [{ user, address, reason }, earliestMs / 1000] as const;
        },
      ),
  );
}
