// Checks an etcd's credentials with the rules that the reconciler applies to `tls.provided`.
import { X509Certificate } from 'node:crypto';
import type { KitFile } from '../../kubernetes/index.ts';
import { commonNameIn } from '../../platform/x509/names.ts';
import { firstDeploymentProblem } from '../../reconcile/index.ts';
import { TLS_ROLES, loginSecret, tlsSecret, tokenSecret, type Credentials } from './credentials.ts';
import { clusterDomainOf, type Installation } from './installation.ts';
import { WITH_AN_OUTAGE } from './obstacles.ts';

const CLIENT_REMEDY = 'Name a Secret with another client certificate in --client-secret';
const MEMBER_REMEDY = `Reissue it (docs/tasks/certificates.md#provide-your-own-secrets) and restart etcd, or ${WITH_AN_OUTAGE}`;

export async function credentialObstacles(
  installation: Installation,
  { mode, secrets, sources }: Credentials,
  now: Date,
): Promise<string[]> {
  const { name } = installation;
  const obstacles: string[] = [];
  if (Object.values(secrets.get(tokenSecret(name)) ?? {}).includes(''))
    obstacles.push(
      `The key in ETCD_AUTH_TOKEN is not in a Secret, so it cannot be kept. Use auth.token.privateKey.existingSecret first, or ${WITH_AN_OUTAGE}`,
    );
  if (mode === 'plain') return obstacles;
  for (const role of TLS_ROLES) {
    const files = secrets.get(tlsSecret(name, role)) ?? {};
    const pair = { certificate: files['tls.crt'] ?? '', key: files['tls.key'] ?? '' };
    const leaf = { pair, bundle: files['ca.crt'] ?? '' };
    const needsRoot = role === 'client' && mode === 'mutual' && secrets.has(loginSecret(name));
    const problem =
      (await firstDeploymentProblem(kitOf(installation, mode), role, leaf, now)) ??
      (needsRoot ? rootProblem(pair.certificate) : undefined);
    const remedy = role === 'client' ? CLIENT_REMEDY : MEMBER_REMEDY;
    if (problem !== undefined)
      obstacles.push(`As the ${role} certificate, Secret ${sources[role]} ${problem}. ${remedy}`);
  }
  return obstacles;
}

/** With mutual TLS, Binnacle's jobs log in with their certificate. */
function rootProblem(certificate: string): string | undefined {
  const commonName = commonNameIn(new X509Certificate(certificate).toLegacyObject());
  if (commonName === 'root') return undefined;
  return `has the common name "${commonName}", but jobs need root, because authentication is enabled`;
}

/** The configuration that the Helm values will give the reconciler. */
function kitOf(installation: Installation, mode: Credentials['mode']): KitFile {
  const { name, namespace, set } = installation;
  return {
    name,
    namespace,
    clusterDomain: clusterDomainOf(installation) ?? '',
    members: set.spec.replicas,
    storage: { size: '' },
    backup: null,
    tls: {
      mode,
      issuer: 'provided',
      caGeneration: 1,
      caLifetimeDays: 1,
      certificateLifetimeDays: 1,
      extraSans: [],
      serverSecret: tlsSecret(name, 'server'),
      peerSecret: tlsSecret(name, 'peer'),
      clientSecret: tlsSecret(name, 'client'),
    },
  };
}
