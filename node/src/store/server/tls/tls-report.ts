// GET /probe/tls reports the TLS settings that this member uses for new connections. The job that
// changes TLS in stages polls it.
import { formatId } from '../../../foundation/base/index.ts';
import type { PeerTransport } from '../../peer/index.ts';
import type { TlsPolicy } from '../../server-flags/tls-policy.ts';
import type { LiveTls, TlsSummary } from '../../tls/index.ts';
import {
  withoutNames,
  type ClientCertificates,
} from '../../../foundation/wire/client-certificates.ts';
import type { Member } from '../member/member.ts';

export interface TlsReport {
  /** Hexadecimal, or '' until the member knows its ID. */
  readonly memberId: string;
  /** The active policy. */
  readonly policy: TlsPolicy | null;
  /** This member's URLs as recorded in the member list. */
  readonly advertise: { readonly peer: readonly string[]; readonly client: readonly string[] };
  /** The client-facing and peer certificates. */
  readonly server: TlsSummary | null;
  readonly peer: TlsSummary | null;
  /** Without names and addresses, because the probe port has no authentication. */
  readonly clients: ClientCertificates | null;
  /** The peer URLs that this member has for every member, including itself, by member ID. */
  readonly knownAdvertise: { readonly peer: Readonly<Record<string, readonly string[]>> };
  /** The URL currently dialed for each peer's streams, by member ID. Null while disconnected. */
  readonly dialed: { readonly peer: Readonly<Record<string, string | null>> };
}

/** @param member undefined, like `transport`, until the process has created it */
export function tlsReport(
  live: LiveTls | undefined,
  member?: Member,
  transport?: PeerTransport,
): TlsReport {
  // Whoever requests this report is probably waiting for new certificates.
  live?.server.current?.pollEarly();
  live?.peer.current?.pollEarly();
  const members = member?.membership.list() ?? [];
  const own = members.find((one) => one.id === member?.localId);
  return {
    memberId: member === undefined ? '' : formatId(member.localId),
    policy: live?.current ?? null,
    advertise: { peer: own?.peerUrls ?? [], client: own?.clientUrls ?? [] },
    server: live?.server.current?.summary() ?? null,
    peer: live?.peer.current?.summary() ?? null,
    clients: live === undefined ? null : withoutNames(live.clients.report()),
    knownAdvertise: {
      peer: Object.fromEntries(members.map((one) => [formatId(one.id), one.peerUrls])),
    },
    dialed: {
      peer: Object.fromEntries(
        [...(transport?.dialedUrls() ?? [])].map(([id, url]) => [formatId(id), url ?? null]),
      ),
    },
  };
}
