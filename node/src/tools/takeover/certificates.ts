// Finds an etcd's certificates in the user's Secrets, and checks them with the rules that the
// reconciler applies to `tls.provided`. The members keep reading those Secrets, so renewals continue.
import { X509Certificate } from 'node:crypto';
import { posix } from 'node:path';
import { defaultKitFile, type KitFile } from '../../operations/cluster-config/index.ts';
import { USUAL_TLS_KEYS, type TlsKeys } from '../../operations/kubernetes/index.ts';
import { commonNameIn } from '../../foundation/platform/x509/names.ts';
import { firstDeploymentProblem } from '../../operations/rotation/index.ts';
import type { Takeover } from './context.ts';
import { readSecret, type SecretReader } from './credentials.ts';
import type { EtcdPod } from './etcd-pod.ts';
import type { Conversion } from './findings.ts';
import { clusterDomainOf, type Installation } from './installation.ts';

export type TlsMode = 'plain' | 'server' | 'mutual';
const ROLES = ['server', 'peer', 'client'] as const;
type Role = (typeof ROLES)[number];

/** A Secret, and the keys in it that have the certificate, its private key and the CA. */
export interface Source {
  readonly secret: string;
  readonly keys: TlsKeys;
}

const REMEDIES: Record<Role, string> = {
  server: 'reissue it (docs/tasks/certificate-issuers.md#provide-your-own-secrets)',
  peer: 'name a Secret with another peer certificate in --peer-secret',
  client: 'name a Secret with another client certificate in --client-secret',
};

export const hasPeerTls = (pod: EtcdPod): boolean =>
  pod.value('ETCD_PEER_CERT_FILE') !== '' || pod.isOn('ETCD_PEER_AUTO_TLS');

/** What clients see. etcd requires client certificates as soon as it has a CA for them. */
export function tlsModeOf(pod: EtcdPod): TlsMode {
  if (pod.value('ETCD_CERT_FILE') === '' && !pod.isOn('ETCD_AUTO_TLS')) return 'plain';
  const isMutual = pod.isOn('ETCD_CLIENT_CERT_AUTH') || pod.value('ETCD_TRUSTED_CA_FILE') !== '';
  return isMutual ? 'mutual' : 'server';
}

/** Undefined unless one Secret has all three files. */
function mountedSource(pod: EtcdPod, prefix: string): Source | undefined {
  const path = pod.value(`${prefix}CERT_FILE`);
  const caPath = pod.value(`${prefix}TRUSTED_CA_FILE`) || `${posix.dirname(path)}/ca.crt`;
  const [certificate, key, ca] = [path, pod.value(`${prefix}KEY_FILE`), caPath].map((one) =>
    pod.secretOfFile(one),
  );
  if (!certificate || key?.name !== certificate.name || ca?.name !== certificate.name)
    return undefined;
  return { secret: key.name, keys: { certificate: certificate.key, key: key.key, ca: ca.key } };
}

export function sourcesOf(
  pod: EtcdPod,
  { clientSecret, peerSecret }: Pick<Takeover, 'clientSecret' | 'peerSecret'>,
): Record<Role, Source | undefined> {
  const named = (secret: string) => (secret === '' ? undefined : { secret, keys: USUAL_TLS_KEYS });
  const server = mountedSource(pod, 'ETCD_');
  const peer = named(peerSecret) ?? mountedSource(pod, 'ETCD_PEER_');
  return { server, peer, client: named(clientSecret) ?? server };
}

export interface TlsConversion extends Conversion {
  /** Binnacle's members could not connect to those of etcd. */
  readonly needsOutage: boolean;
}

export async function convertTls(
  takeover: Pick<Takeover, 'clientSecret' | 'peerSecret'> & { readonly kubectl: SecretReader },
  installation: Installation,
  hasLogin: boolean,
): Promise<TlsConversion> {
  const { name, template } = installation;
  const mode = tlsModeOf(template);
  if (mode === 'plain') {
    const text =
      'Only the peer port has TLS, and Binnacle uses it on both ports or on neither. Members would connect to each other without TLS';
    const findings = hasPeerTls(template) ? [{ name: 'peer-tls', text }] : [];
    return { values: { tls: { mode } }, findings, needsOutage: hasPeerTls(template) };
  }
  const sources = sourcesOf(template, takeover);
  const problems: string[] = [];
  for (const role of ROLES) {
    const source = sources[role];
    const needsRoot = role === 'client' && mode === 'mutual' && hasLogin;
    const problem = source && (await problemOf(takeover, installation, role, source, needsRoot));
    if (source === undefined)
      problems.push(`No Secret has a ${role} certificate with its CA: ${REMEDIES[role]}`);
    else if (problem !== undefined)
      problems.push(
        `As the ${role} certificate, Secret ${source.secret} ${problem}: ${REMEDIES[role]}`,
      );
  }
  if (problems.length > 0) {
    const text = `${problems.join('. ')}. Otherwise, the members get certificates from a new CA, and clients need those in Secret ${name}-client-tls`;
    return {
      values: { tls: { mode } },
      findings: [{ name: 'certificates', text }],
      needsOutage: true,
    };
  }
  const provided = Object.fromEntries(
    ROLES.flatMap((role) => [
      [`${role}Secret`, sources[role]?.secret],
      [`${role}Keys`, sources[role]?.keys],
    ]),
  ) as object; // of these entries
  const values = { tls: { mode, issuer: 'provided', provided } };
  return { values, needsOutage: takeover.peerSecret !== '' };
}

async function problemOf(
  { kubectl }: { readonly kubectl: SecretReader },
  installation: Installation,
  role: Role,
  { secret, keys }: Source,
  needsRoot: boolean,
): Promise<string | undefined> {
  const contents = await readSecret(kubectl, secret);
  const text = (key: string): string => contents[key]?.toString() ?? '';
  const pair = { certificate: text(keys.certificate), key: text(keys.key) };
  const leaf = { pair, bundle: text(keys.ca) };
  const problem = await firstDeploymentProblem(kitOf(installation), role, leaf, new Date());
  return problem ?? (needsRoot ? rootProblem(pair.certificate) : undefined);
}

/** With mutual TLS, Binnacle's jobs log in with their certificate. */
function rootProblem(certificate: string): string | undefined {
  const commonName = commonNameIn(new X509Certificate(certificate).toLegacyObject());
  if (commonName === 'root') return undefined;
  return `has the common name "${commonName}", but jobs need root, because authentication is enabled`;
}

/** The configuration that the Helm values will give the reconciler. */
function kitOf(installation: Installation): KitFile {
  const { name, namespace, set, template } = installation;
  const kit = defaultKitFile(name, namespace);
  return {
    ...kit,
    clusterDomain: clusterDomainOf(installation) ?? '',
    members: set.spec.replicas,
    tls: { ...kit.tls, mode: tlsModeOf(template), issuer: 'provided' },
  };
}
