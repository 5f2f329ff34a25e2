// Findings about the certificates of members and their clients.
import { printable } from '../../foundation/base/index.ts';
import { samplesIn } from '../../foundation/client/metrics-text.ts';
import { outdatedText } from '../../foundation/wire/client-certificates.ts';
import type { Finding } from './finding.ts';
import type { EndpointObservation, Observation, ReportedCertificates } from './observation.ts';

const OUTDATED_CLIENTS_METRIC = 'binnacle_certificate_outdated_client_expiry_timestamp_seconds';
const DAY_MS = 24 * 3600 * 1000;
const RENEWAL_ADVICE =
  "renewal has failed: check the reconciler's status (`kubectl binnacle status`), or replace the certificate (with kubeadm: `kubeadm certs renew all`); members reload it automatically";

export function certificatesIn(metrics: string): ReportedCertificates {
  const times = (name: string) =>
    samplesIn(metrics, name)
      .map(({ labels, value }) => ({ labels, end: new Date(value * 1000) }))
      .filter(({ end }) => !Number.isNaN(end.getTime()));
  return {
    chains: times('binnacle_certificate_expiry_timestamp_seconds').map(({ labels, end }) => ({
      name: `a certificate in its ${printable(labels['certificate'] ?? '')} chain`,
      notAfterMs: end.getTime(),
    })),
    outdatedClients: times(OUTDATED_CLIENTS_METRIC).map(({ labels, end }) => {
      const { user = '', address = '' } = labels;
      const reason = labels['reason'] === 'old-ca' ? 'old-ca' : 'expiring';
      return printable(outdatedText({ user, address, reason, notAfter: end.toISOString() }));
    }),
  };
}

export function certificateFindings({ endpoints, nowMs }: Observation): Finding[] {
  const clients = new Set(endpoints.flatMap((one) => one.certificates?.outdatedClients ?? []));
  const advice = 'give it its new certificate, and restart it if it does not reload the files';
  return [
    ...endpoints.flatMap((one) => expiry(one, nowMs)),
    ...[...clients].map((what): Finding => ({ severity: 'warning', what, advice })),
  ];
}

function expiry(one: EndpointObservation, nowMs: number): Finding[] {
  const { certificate: shown, endpoint } = one;
  if (shown === undefined) return [];
  // Certificates are renewed in the last third of their validity, so reaching the last sixth means
  // that renewal failed.
  const limitMs = nowMs + (shown.notAfterMs - shown.notBeforeMs) / 6;
  // The metrics add the peer chain and the roots, but not their lifetimes.
  const reported = (one.certificates?.chains ?? []).filter(
    ({ notAfterMs }) => notAfterMs < nowMs + 7 * DAY_MS,
  );
  const [first] = [{ ...shown, name: `the certificate (${shown.subject})` }, ...reported]
    .filter(({ notAfterMs }) => notAfterMs <= limitMs)
    .sort((a, b) => a.notAfterMs - b.notAfterMs);
  if (first === undefined) return [];
  const leftDays = Math.floor((first.notAfterMs - nowMs) / DAY_MS);
  const state = first.notAfterMs <= nowMs ? 'has expired' : `expires in ${leftDays} days`;
  const severity = leftDays < 7 ? 'critical' : 'warning';
  return [{ severity, what: `${endpoint}: ${first.name} ${state}`, advice: RENEWAL_ADVICE }];
}
