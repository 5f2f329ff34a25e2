// What a member has seen of its clients' certificates. It is a part of GET /probe/tls.

export interface OutdatedClient {
  /** The certificate's common name. */
  readonly user: string;
  readonly address: string;
  readonly reason: 'old-ca' | 'expiring';
  /** The earliest expiry in its chain, in ISO 8601. */
  readonly notAfter: string;
  /** 0 if it has disconnected in the last minutes. */
  readonly connections: number;
}

export interface ClientCertificates {
  /** The policy's `oldCas`, as the member has loaded them. */
  readonly oldCas: readonly string[];
  /** How long none of them has been used. It is never more than the member's uptime. */
  readonly oldCaIdleMs: number;
  readonly outdated: readonly OutdatedClient[];
}

/** Replaces the name and address of a client for callers who may not see them. */
export const HIDDEN = '(hidden)';

/**
 * Keeps every entry and field: the reconciler ignores a report that lacks one, and may then retire
 * the old CA before clients have reconnected.
 */
export const withoutNames = (clients: ClientCertificates): ClientCertificates => ({
  ...clients,
  outdated: clients.outdated.map((one) => ({ ...one, user: HIDDEN, address: HIDDEN })),
});

export const clientName = ({ user, address }: Pick<OutdatedClient, 'user' | 'address'>): string =>
  `${JSON.stringify(user)} at ${address}`;

export function outdatedText(client: Omit<OutdatedClient, 'connections'>): string {
  return client.reason === 'old-ca'
    ? `client ${clientName(client)} still uses a certificate of the old CA`
    : `client ${clientName(client)} uses a certificate that is valid only until ${client.notAfter}`;
}
