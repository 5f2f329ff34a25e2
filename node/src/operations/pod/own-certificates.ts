// Checks a pod's certificates before it adds itself to the cluster. A learner that the members
// cannot dial never catches up, and keeps every other pod from joining.
import { X509Certificate } from 'node:crypto';
import { SPARE_ORDINAL } from '../kubernetes/index.ts';
import { isAllowed, type PeerTls } from '../../store/peer/index.ts';
import { commonNameIn, namesText, uncoveredHosts } from '../../foundation/platform/x509/names.ts';
import { handshakeProblem, type Credentials } from '../../foundation/platform/x509/trial.ts';
import { peerTlsOf, type Certificates } from '../../store/tls/index.ts';
import type { ServerConfig } from '../../store/server-flags/index.ts';
import type { Pods } from './pods.ts';
import type { Decision, Situation } from './situation.ts';

/** What the pod has loaded. */
export interface OwnCertificates {
  readonly server: Credentials;
  readonly peer: Credentials;
  readonly peerTls: Pick<PeerTls, 'allowedHostname' | 'allowedCommonName'>;
}

export interface CertificateVerdict {
  readonly isBlocking: boolean;
  readonly reason: string;
}

/** A rejected certificate makes the members look lost, and these waits would advise a recovery. */
const WAITS_FOR_MEMBERS = ['WaitingForMembers', 'WaitingForQuorum'];

const ADVICE =
  'Correct the Secret that `kubectl binnacle status` names; see docs/tasks/certificate-issuers.md';

/** Undefined unless members dial each other with TLS. */
export function ownCertificates(
  config: ServerConfig,
  certificates: Certificates,
): OwnCertificates | undefined {
  const { live } = certificates;
  if (live?.current?.advertise !== 'https') return undefined;
  const server = live.server.current?.credentials();
  const peer = live.peer.current?.credentials();
  const peerTls = peerTlsOf(config, certificates);
  return server && peer && peerTls && { server, peer, peerTls };
}

/** Undefined if the certificates are valid, or the decision does not depend on them. */
export async function checkOwnCertificates(
  own: OwnCertificates,
  pods: Pods,
  { replicas = 0 }: Pick<Situation, 'replicas'>,
  decision: Decision,
  nowMs: number,
): Promise<CertificateVerdict | undefined> {
  const isWaiting = decision.kind === 'wait' && WAITS_FOR_MEMBERS.includes(decision.code);
  if (!isWaiting && decision.kind !== 'join' && decision.kind !== 'replace') return undefined;
  const host = pods.hostOf(pods.ordinal);
  // All pods mount the same Secret, so the members that this pod dials present the same names.
  const dialed = Array.from({ length: isWaiting ? replicas : 0 }, (_, i) => pods.hostOf(i));
  const problems = await peerProblems(own, [...new Set([...dialed, host])], nowMs);
  if (isWaiting && problems.length === 0) return undefined;
  const server = new X509Certificate(own.server.cert);
  const lacksServerName = uncoveredHosts(server, [host]).length > 0;
  const isBlocking =
    problems.length > 0 || (lacksServerName && needsServerName(pods, decision, server));
  if (lacksServerName) problems.push(`the server certificate lacks ${namesText([host])}`);
  if (problems.length === 0) return undefined;
  const name = pods.nameOf(pods.ordinal);
  const reason = isBlocking
    ? `${name} cannot join the cluster: ${problems.join(', and ')}. ${ADVICE}. The pod then continues automatically`
    : `clients cannot connect to ${name} by its name: ${problems.join(', and ')}`;
  return { isBlocking, reason };
}

async function peerProblems(
  { peer, peerTls }: OwnCertificates,
  hosts: readonly string[],
  nowMs: number,
): Promise<string[]> {
  const certificate = new X509Certificate(peer.cert);
  const legacy = certificate.toLegacyObject();
  const missing = uncoveredHosts(certificate, hosts);
  const allowed = [peerTls.allowedHostname ?? [], peerTls.allowedCommonName ?? []].flat();
  const problems = [
    missing.length > 0 ? `lacks ${namesText(missing)}` : undefined,
    isAllowed(legacy, peerTls)
      ? undefined
      : `was issued to "${commonNameIn(legacy)}", but members accept only ${allowed.join(', ')}`,
    await handshakeProblem(peer, ['server', 'client'], nowMs),
  ];
  return problems.flatMap((problem) => (problem ? `the peer certificate ${problem}` : []));
}

/**
 * Only a further permanent member waits for its server name. A replacement restores redundancy,
 * and a volume move works without the name. So does a cluster whose certificate has a partial
 * wildcard, which `checkHost` and earlier releases accept.
 */
function needsServerName(pods: Pods, { kind }: Decision, server: X509Certificate): boolean {
  const isFurtherMember = kind === 'join' && pods.ordinal !== SPARE_ORDINAL;
  return isFurtherMember && server.checkHost(pods.hostOf(pods.ordinal)) === undefined;
}
