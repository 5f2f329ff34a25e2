// TLS mode and certificate settings.
import { z } from 'zod';
import { USUAL_TLS_KEYS } from '../kubernetes/index.ts';
import { schedule } from './cron.ts';
import {
  choice,
  domain,
  flag,
  lifetimeDays,
  objectName,
  secretKey,
  section,
  structural,
  subjectName,
  text,
  wholeNumber,
} from './fields.ts';

const renewal = section({
  schedule: schedule('17 3 * * *')
    .default('17 3 * * *')
    .describe(
      "Cron schedule (UTC) of the reconcile Job, which checks for a new CA at cert-manager's issuer, and renews certificates if the reconciler is down.",
    ),
});

const NOT_A_KIND = { error: 'must be a kind, such as ClusterIssuer' };

/** An enum in the Pulumi SDKs of every language, and suggestions in an editor. */
const commonIssuerKind = choice('IssuerKind', [
  'Issuer',
  'ClusterIssuer',
  'AWSPCAIssuer',
  'AWSPCAClusterIssuer',
  'GoogleCASIssuer',
  'GoogleCASClusterIssuer',
  'StepIssuer',
  'StepClusterIssuer',
]).describe('Common kinds of issuers. Any other kind is accepted too, if cast to this type.');

const certManager = section({
  issuerName: objectName('the name of an Issuer')
    .meta(structural)
    .default('')
    .describe('Name of an existing issuer. Empty creates an Issuer with a self-signed CA.'),
  issuerKind: z
    .union([commonIssuerKind, z.string().regex(/^[A-Z][A-Za-z0-9]*$/, NOT_A_KIND)], NOT_A_KIND)
    .meta(structural)
    .default('Issuer')
    .describe(
      'Kind of the issuer: Issuer, ClusterIssuer, or that of an external issuer, such as AWSPCAIssuer.',
    ),
  issuerGroup: text('an API group, such as cert-manager.io')
    .meta(structural)
    .default('cert-manager.io')
    .describe('API group of the issuer.'),
  keyAlgorithm: choice('KeyAlgorithm', ['ECDSA', 'RSA'])
    .default('ECDSA')
    .describe(
      "Key type of the certificates: P-256, or RSA with 2048 bits, which Vault's default role requires.",
    ),
});

const secretName = (of: string) =>
  objectName('the name of a Secret')
    .default('')
    .describe(`Secret with the certificate, key and CA ${of}.`);

const entryNames = section({
  certificate: secretKey(USUAL_TLS_KEYS.certificate, 'the certificate'),
  key: secretKey(USUAL_TLS_KEYS.key, 'the private key'),
  ca: secretKey(USUAL_TLS_KEYS.ca, 'the CA bundle'),
}).meta({ argsName: 'ProvidedKeys' });

const entries = entryNames.prefault({}).describe("Names of the entries in the role's Secret.");

const provided = section({
  serverSecret: secretName('for the client port'),
  peerSecret: secretName('for peer connections; the CN must be <name>-peer'),
  clientSecret: secretName('for clients, used by the jobs'),
  serverKeys: entries,
  peerKeys: entries,
  clientKeys: entries,
});

const trustBundle = section({
  name: objectName('the name of a ConfigMap or Secret')
    .meta(structural)
    .default('')
    .describe("Name of the object, in the cluster's namespace. Empty for none."),
  kind: choice('TrustBundleKind', ['ConfigMap', 'Secret'])
    .default('ConfigMap')
    .describe('Kind of the object.'),
  key: text('a key, such as ca.crt')
    .min(1, { error: 'must be a key, such as ca.crt' })
    .default('ca.crt')
    .describe('Key that contains the CA certificates, in PEM format.'),
});

export const tls = section({
  mode: choice('TlsMode', ['plain', 'server', 'mutual'], { off: 'plain' })
    .meta(structural)
    .default('mutual')
    .describe(
      'TLS mode: mutual (members and clients present certificates), server (only members do) or plain (no TLS). Can be changed without downtime.',
    ),
  issuer: choice('TlsIssuer', ['self', 'cert-manager', 'provided'])
    .meta(structural)
    .default('self')
    .describe(
      'Certificate source: self (a built-in CA, stored in Secrets), cert-manager, or provided (your own Secrets).',
    ),
  caGeneration: wholeNumber('the CA generation', 1, 1_000_000)
    .default(1)
    .describe(
      'Increment to rotate the CA without downtime (issuer: self, or cert-manager without an issuerName).',
    ),
  certificateGeneration: wholeNumber('the certificate generation', 1, 1_000_000)
    .default(1)
    .describe(
      'Increment to reissue the server, peer and client certificates with new keys under the same CA (issuer: self or cert-manager).',
    ),
  caLifetimeDays: lifetimeDays(3650)
    .default(3650)
    .describe('CA lifetime in days. A change applies to the next CA.'),
  certificateLifetimeDays: lifetimeDays(365)
    .default(365)
    .describe(
      'Certificate lifetime in days. Certificates are renewed when a third of it remains, and immediately if you lower it.',
    ),
  clientGraceSeconds: wholeNumber('a number of seconds', 0, 86_400)
    .default(90)
    .describe(
      'Seconds to wait for kubelets to deliver an updated Secret to clients before members depend on it. Clients get another 30 seconds to load it.',
    ),
  oldCaIdleMinutes: wholeNumber('a number of minutes', 0, 525_600)
    .default(60)
    .describe(
      'In a rotation, keep trusting the old CA until no client has used it for this many minutes. After a leak, set 0, which retires it after the grace period and disconnects its clients.',
    ),
  rotateInBackground: flag()
    .default(true)
    .describe(
      'A deployment finishes as soon as the new CA is in use, if the old CA has signed it and stays trusted for its clients (oldCaIdleMinutes). Otherwise it also waits for the grace period.',
    ),
  pinIssuer: flag()
    .optional()
    .describe(
      'Members trust only the intermediate CA that signs their certificates, and not the other CAs under its root. If unset, true with certManager.issuerName.',
    ),
  renewal: renewal.prefault({}).describe('Certificate renewal.'),
  extraSans: z
    .array(subjectName, { error: 'must be a list, such as [etcd.example.com, 10.0.0.5]' })
    .default([])
    .describe(
      'Additional DNS names and IP addresses for the server certificate. Service names are always included.',
    ),
  clusterDomain: domain('a domain, such as cluster.local')
    .default('cluster.local')
    .describe(
      'DNS domain of the Kubernetes cluster. Cannot be changed after the cluster is created.',
    ),
  certManager: certManager.prefault({}).describe('Settings for issuer: cert-manager.'),
  provided: provided.prefault({}).describe('Settings for issuer: provided.'),
  trustBundle: trustBundle
    .prefault({})
    .describe(
      'Further CAs that members and clients trust, such as a trust-manager bundle. Members accept client certificates from all of them.',
    ),
});

type Tls = z.output<typeof tls>;

/** Whether the kit creates the CA, itself or through cert-manager. */
export const managesCa = ({ issuer, certManager }: Tls): boolean =>
  issuer === 'self' || (issuer === 'cert-manager' && certManager.issuerName === '');

/**
 * For a change from a CA whose key the kit does not have.
 * @param kitJson as deployed, or ''
 */
export function restartWarnings(kitJson: string, next: Tls): string[] {
  let before: Tls;
  try {
    const deployed = z.object({ tls: z.object(tls.shape) });
    before = deployed.parse(JSON.parse(kitJson)).tls;
  } catch {
    return [];
  }
  const sourceOf = (one: Tls) =>
    one.issuer === 'provided'
      ? one.provided.serverSecret
      : one.issuer === 'cert-manager' && one.certManager.issuerName;
  const isSame = before.issuer === next.issuer && sourceOf(before) === sourceOf(next);
  if (isSame || managesCa(before) || [before.mode, next.mode].includes('plain')) return [];
  return [
    "tls.issuer: if this changes the CA, applications that read ca.crt only at startup, such as kube-apiserver and other users of etcd's Go client, must restart during step 1 of the rotation, which lasts tls.clientGraceSeconds",
  ];
}
