// cert-manager's real controllers for the shared cluster, and the CAs and Secrets of a user.
import { join } from 'node:path';
import {
  createAuthority,
  issueLeaf,
  readAuthority,
  type Pair,
} from '../../../node/src/foundation/pki/index.ts';
import { ROLES, wantedLeaves } from '../../../node/src/operations/rotation/names.ts';
import { testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { cacheDirectory, oracle } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import { cluster } from '../cluster/kind.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { TEAM } from '../cluster/policies.ts';
import { until } from '../commands.ts';

let started: Promise<unknown> | undefined;

/** It runs on this machine until the tests end. */
export const startCertManager = (): Promise<unknown> => (started ??= start());

async function start(): Promise<Background> {
  const crds = join(cacheDirectory, 'cert-manager-crds');
  await cluster.run('apply', '--server-side', '-f', crds);
  await cluster.wait('condition=Established', '-f', crds);
  // What cert-manager's chart grants to a namespace's admin.
  const verbs = ['get', 'list', 'watch', 'create', 'delete', 'deletecollection', 'patch', 'update'];
  const labels = { 'rbac.authorization.k8s.io/aggregate-to-admin': 'true' };
  await cluster.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRole',
    metadata: { name: 'cert-manager-edit', labels },
    rules: [{ apiGroups: ['cert-manager.io'], resources: ['certificates', 'issuers'], verbs }],
  });
  const logFile = join(cacheDirectory, 'e2e/cert-manager.log');
  return new Background(oracle('cert-manager'), [cluster.kubeconfig], { logFile });
}

export function resource(kind: 'Issuer' | 'Certificate', name: string, spec: object): object {
  return { apiVersion: 'cert-manager.io/v1', kind, metadata: { name, labels: TEAM }, spec };
}

/** Signs with the CA in the Secret of the same name. */
export const caIssuer = (name: string) => resource('Issuer', name, { ca: { secretName: name } });

export function untilIssued(namespace: Namespace): Promise<void> {
  const states =
    '{range .items[*]}{.metadata.generation} {..observedGeneration} {.status.conditions[*].status};{end}';
  return until('the Certificates', async () =>
    /^(?:(\d+) \1 True;)*$/.test(
      await namespace.run('get', 'certificates', `-o=jsonpath=${states}`),
    ),
  );
}

/** What `cmctl renew` does. */
export async function renew(namespace: Namespace, name: string): Promise<void> {
  const value = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered' };
  const patch = `-p=${JSON.stringify([{ op: 'add', path: '/status/conditions/-', value }])}`;
  await namespace.run('patch', 'certificate', name, '--subresource=status', '--type=json', patch);
  await untilIssued(namespace);
}

export const newCa = () => createAuthority('CN=Company CA', { lifetimeDays: 900, now: new Date() });

export function putSecret(namespace: Namespace, name: string, pair: Pair, ca = pair) {
  const stringData = { 'tls.crt': pair.certificate, 'tls.key': pair.key, 'ca.crt': ca.certificate };
  return namespace.add('Secret', name, { stringData });
}

/** Writes three Secrets from a new CA, and returns the settings that use them. */
export async function provide(namespace: Namespace) {
  const ca = await newCa();
  const wanted = wantedLeaves({ ...testKit(), namespace: namespace.namespace });
  for (const role of ROLES) {
    const pair = await issueLeaf(await readAuthority(ca), wanted[role], new Date());
    await putSecret(namespace, `my-${role}`, pair, ca);
  }
  const provided = { serverSecret: 'my-server', peerSecret: 'my-peer', clientSecret: 'my-client' };
  return { issuer: 'provided', provided } as const;
}
