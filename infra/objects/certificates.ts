// cert-manager objects. With `issuer: cert-manager`, they issue the certificates, and the
// reconciler copies each to the Secret that pods mount once its CA is trusted.
import { peerNames, serverNames } from '../../node/src/operations/kubernetes/addresses.ts';
import { issuedSecretName } from '../../node/src/operations/kubernetes/kit-clients.ts';
import { clientUser } from '../../node/src/store/server-flags/client-state.ts';
import { runTimeMetadata } from '../../node/src/operations/kubernetes/run-time-objects.ts';
import { clientEntries } from '../../node/src/operations/cluster-config/clients.ts';
import { metadataOf, namesOf, releaseOf } from './names.ts';
import type { CertificateSpec, IssuerSpec, Manifest } from './manifest.ts';
import type { ClusterSetup } from './types.ts';
import { isIP } from 'node:net';

const API_VERSION = 'cert-manager.io/v1';
const HOURS_PER_DAY = 24;

/** The probe certificate shows which CA the issuer signs with. */
export const CERTIFICATE_ROLES = ['server', 'peer', 'client', 'probe'] as const;

export function roleCertificate(
  setup: ClusterSetup,
  role: (typeof CERTIFICATE_ROLES)[number],
): Manifest<'Certificate'> {
  const { name, tls } = setup.config;
  const release = releaseOf(setup);
  const server = {
    commonName: `${name}-server`,
    hosts: [...serverNames(release), ...tls.extraSans],
  };
  const peer = { commonName: `${name}-peer`, hosts: peerNames(release) };
  // The issuer's policy already allows the server's subject.
  const subjects = { server, peer, client: { commonName: 'root', hosts: [] }, probe: server };
  return leaf(setup, `${name}-${role}-tls`, namesOf(setup).issued[role], subjects[role]);
}

/** The declared clients that get a certificate. */
export const certifiedClients = (config: ClusterSetup['config']): string[] =>
  config.tls.mode === 'mutual' ? clientEntries(config).map(([client]) => client) : [];

/** Issued here, where the issuer is. The reconciler copies it to the client's Secret. */
export function clientCertificate(setup: ClusterSetup, client: string): Manifest<'Certificate'> {
  const commonName = clientUser(client, setup.config.clients[client]!.credentialGeneration);
  const secret = issuedSecretName(setup.config.name, client);
  return leaf(setup, secret, secret, { commonName, hosts: [] });
}

function leaf(
  setup: ClusterSetup,
  name: string,
  secretName: string,
  { commonName, hosts }: { readonly commonName: string; readonly hosts: readonly string[] },
): Manifest<'Certificate'> {
  const { certManager, certificateLifetimeDays } = setup.config.tls;
  const { issuerName, issuerKind, issuerGroup } = certManager;
  return certificate(setup, name, 'Always', {
    secretName,
    ...lifetime(certificateLifetimeDays),
    commonName,
    ...subjectNames(hosts),
    usages: ['digital signature', ...(hosts.length > 0 ? ['server auth'] : []), 'client auth'],
    issuerRef:
      issuerName === ''
        ? { name: namesOf(setup).ca, kind: 'Issuer', group: 'cert-manager.io' }
        : { name: issuerName, kind: issuerKind, group: issuerGroup },
  });
}

// Without tls.certManager.issuerName: a self-signed CA, and an Issuer that signs with it.

export const selfSignedIssuer = (setup: ClusterSetup): Manifest<'Issuer'> =>
  issuer(setup, `${namesOf(setup).ca}-selfsigned`, { selfSigned: {} });

/** Keeps the key on renewal. For a new one, the reconciler deletes the Secret. */
export function caCertificate(setup: ClusterSetup): Manifest<'Certificate'> {
  const { ca } = namesOf(setup);
  return certificate(setup, ca, 'Never', {
    secretName: ca,
    ...lifetime(setup.config.tls.caLifetimeDays),
    commonName: `${setup.config.name} CA`,
    isCA: true,
    usages: ['cert sign', 'crl sign', 'digital signature'],
    issuerRef: { name: `${ca}-selfsigned`, kind: 'Issuer', group: 'cert-manager.io' },
  });
}

export const caIssuer = (setup: ClusterSetup): Manifest<'Issuer'> =>
  issuer(setup, namesOf(setup).ca, { ca: { secretName: namesOf(setup).ca } });

function issuer(setup: ClusterSetup, name: string, spec: IssuerSpec): Manifest<'Issuer'> {
  return { apiVersion: API_VERSION, kind: 'Issuer', metadata: metadataOf(setup, name), spec };
}

/** Renews when a third of the lifetime remains, like the built-in CA. */
function lifetime(days: number): Pick<CertificateSpec, 'duration' | 'renewBefore'> {
  const hours = days * HOURS_PER_DAY;
  return { duration: `${hours}h`, renewBefore: `${Math.floor(hours / 3)}h` };
}

function subjectNames(names: readonly string[]): Pick<CertificateSpec, 'dnsNames' | 'ipAddresses'> {
  if (names.length === 0) return {};
  const ipAddresses = names.filter((name) => isIP(name) !== 0);
  return {
    dnsNames: names.filter((name) => isIP(name) === 0),
    ...(ipAddresses.length === 0 ? {} : { ipAddresses }),
  };
}

function certificate(
  setup: ClusterSetup,
  name: string,
  rotationPolicy: 'Always' | 'Never',
  spec: Omit<CertificateSpec, 'secretTemplate' | 'privateKey'>,
): Manifest<'Certificate'> {
  const algorithm = spec.isCA ? 'ECDSA' : setup.config.tls.certManager.keyAlgorithm;
  return {
    apiVersion: API_VERSION,
    kind: 'Certificate',
    metadata: metadataOf(setup, name),
    spec: {
      ...spec,
      secretTemplate: secretTemplate(setup.config),
      privateKey: { algorithm, size: algorithm === 'RSA' ? 2048 : 256, rotationPolicy },
    },
  };
}

/** cert-manager rejects its own annotations here. */
function secretTemplate({ name, commonLabels: labels, commonAnnotations }: ClusterSetup['config']) {
  const allowed = Object.entries(commonAnnotations).filter(
    ([key]) => !key.startsWith('cert-manager.io/'),
  );
  return runTimeMetadata({ name, common: { labels, annotations: Object.fromEntries(allowed) } });
}
