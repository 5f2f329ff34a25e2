// The probe port hides the names and addresses of outdated clients, so the reconciler requests them
// from the client port. They appear only in messages: no gate depends on this request.
import { isIPv6 } from 'node:net';
import { readPage } from '../../foundation/client/member-pages.ts';
import type { TlsOptions } from '../../foundation/client/index.ts';
import { certificatesOf, fingerprintOf } from '../../foundation/pki/index.ts';
import { HIDDEN } from '../../foundation/wire/client-certificates.ts';
import { PROBE_ROUTES } from '../../foundation/wire/probe-routes.ts';
import { parseReport, type MemberReport } from '../rotation/index.ts';
import type { QueryMember } from './pods.ts';

const TIMEOUT_MS = 2000;

export type QueryClientPort = (endpoint: string, tls: TlsOptions) => Promise<MemberReport>;

/** The contents of the client Secret, in PEM. */
interface Identity {
  readonly bundle: string;
  readonly pair: { readonly certificate: string; readonly key: string };
}

export const queryClientPort: QueryClientPort = async (endpoint, tls) =>
  parseReport(await readPage(PROBE_ROUTES.tls.path, endpoint, tls, TIMEOUT_MS));

/** @param service the cluster's client URL, for which every member's certificate is valid */
export function withClientNames(
  deps: { readonly query: QueryMember; readonly queryClientPort?: QueryClientPort },
  service: string,
  identity: Identity | undefined,
): QueryMember {
  return async (address) => {
    const report = await deps.query(address);
    const { clients } = report;
    if (identity === undefined || !clients?.outdated.some((one) => one.address === HIDDEN))
      return report;
    try {
      // A connection with a certificate of the old CA would itself keep that CA in use.
      if (clients.oldCas.length > 0 && !hasCurrentCa(identity, clients.oldCas)) return report;
      const { hostname, port } = new URL(service);
      const host = isIPv6(address) ? `[${address}]` : address;
      const named = await deps.queryClientPort?.(`https://${host}:${port}`, {
        ca: Buffer.from(identity.bundle),
        cert: Buffer.from(identity.pair.certificate),
        key: Buffer.from(identity.pair.key),
        serverName: hostname,
      });
      const outdated = named?.clients?.outdated ?? [];
      return outdated.length === 0 ? report : { ...report, clients: { ...clients, outdated } };
    } catch {
      return report;
    }
  };
}

function hasCurrentCa({ bundle, pair }: Identity, oldCas: readonly string[]): boolean {
  const chain = certificatesOf(pair.certificate);
  return certificatesOf(bundle).some(
    (ca) => !oldCas.includes(fingerprintOf(ca)) && chain.some((one) => one.verify(ca.publicKey)),
  );
}
