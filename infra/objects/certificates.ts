// cert-manager objects. With `issuer: cert-manager`, they issue the certificates, and the reconcile job
// copies each to the Secret that pods mount once its CA is trusted.
import { peerNames, serverNames } from '../../node/src/kubernetes/addresses.ts';
import { clientUser, issuedSecretName } from '../../node/src/kubernetes/kit-clients.ts';
import { runTimeMetadata } from '../../node/src/kubernetes/run-time-objects.ts';
import { clientEntries } from '../config/clients.ts';
import { metadataOf, namesOf, releaseOf } from './names.ts';
import type { CertificateSpec, IssuerSpec, Manifest } from './manifest.ts';
import type { Kit } from './types.ts';
import { isIP } from 'node:net';

const API_VERSION = 'cert-manager.io/v1';
const HOURS_PER_DAY = 24;

type Names = readonly [certificate: string, secret: string];

export function certManagerObjects(kit: Kit): Manifest[] {
  const { name, tls } = kit.config;
  const { ca, issued } = namesOf(kit);
  const { issuerName, issuerKind, issuerGroup } = tls.certManager;
  const release = releaseOf(kit);
  const isOwn = issuerName === '';
  const issuerRef = isOwn
    ? { name: ca, kind: 'Issuer', group: 'cert-manager.io' }
    : { name: issuerName, kind: issuerKind, group: issuerGroup };
  const leaf = ([id, secretName]: Names, commonName: string, names: string[], usages: string[]) =>
    certificate(kit, id, 'Always', {
      secretName,
      ...lifetime(tls.certificateLifetimeDays),
      commonName,
      ...subjectNames(names),
      usages: ['digital signature', ...usages],
      issuerRef,
    });
  const both = ['server auth', 'client auth'];
  const own = (role: keyof typeof issued): Names => [`${name}-${role}-tls`, issued[role]];
  const hosts = [...serverNames(release), ...tls.extraSans];
  return [
    ...(isOwn ? ownIssuer(kit) : []),
    leaf(own('server'), `${name}-server`, hosts, both),
    leaf(own('peer'), `${name}-peer`, peerNames(release), both),
    leaf(own('client'), 'root', [], ['client auth']),
    // Shows which CA the issuer signs with. The issuer's policy already allows the server's subject.
    leaf(own('probe'), `${name}-server`, hosts, both),
    // Issued here, where the issuer is. The reconcile job copies each to its client's Secret.
    ...(tls.mode === 'mutual' ? clientEntries(kit.config) : []).map(([client, each]) => {
      const user = clientUser(client, each.credentialGeneration);
      const secret = issuedSecretName(name, client);
      return leaf([secret, secret], user, [], ['client auth']);
    }),
  ];
}

/** A self-signed CA and an Issuer that signs with it. */
function ownIssuer(kit: Kit): Manifest[] {
  const { ca } = namesOf(kit);
  const selfSigned = `${ca}-selfsigned`;
  return [
    issuer(kit, selfSigned, { selfSigned: {} }),
    // Keep the key on renewal. For a new one, the reconcile job deletes the Secret.
    certificate(kit, ca, 'Never', {
      secretName: ca,
      ...lifetime(kit.config.tls.caLifetimeDays),
      commonName: `${kit.config.name} CA`,
      isCA: true,
      usages: ['cert sign', 'crl sign', 'digital signature'],
      issuerRef: { name: selfSigned, kind: 'Issuer', group: 'cert-manager.io' },
    }),
    issuer(kit, ca, { ca: { secretName: ca } }),
  ];
}

function issuer(kit: Kit, name: string, spec: IssuerSpec): Manifest<'Issuer'> {
  return { apiVersion: API_VERSION, kind: 'Issuer', metadata: metadataOf(kit, name), spec };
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
  kit: Kit,
  name: string,
  rotationPolicy: 'Always' | 'Never',
  spec: Omit<CertificateSpec, 'secretTemplate' | 'privateKey'>,
): Manifest<'Certificate'> {
  return {
    apiVersion: API_VERSION,
    kind: 'Certificate',
    metadata: metadataOf(kit, name),
    spec: {
      ...spec,
      secretTemplate: runTimeMetadata(kit.config.name),
      privateKey: { algorithm: 'ECDSA', size: 256, rotationPolicy },
    },
  };
}
