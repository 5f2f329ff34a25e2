// Makes the nodes enforce NetworkPolicies, and probes them from a pod that is not part of a
// release.
import { join } from 'node:path';
import { repositoryDirectory } from '../../support/paths.ts';
import { succeed } from '../commands.ts';
import { imageNamed, imageTag } from './images.ts';
import { KIND_CLUSTER, NODES, onNode } from './kind.ts';
import type { Namespace } from './namespace.ts';
import { TEAM } from './policies.ts';

/**
 * kube-router leaves its rules behind, and they would apply to later pods with the same address.
 */
const STOP_ENFORCER = `systemctl is-active -q kube-router || exit 0
systemctl stop kube-router
iptables-save -t filter | grep -vE 'KUBE-(ROUTER|POD-FW|NWPLCY)' | iptables-restore`;

/** Some networks drop a denied connection instead of rejecting it. */
const DIAL = `const end = (state) => () => process.stdout.write(state, () => process.exit());
const [, host, port] = process.argv;
net.connect(port, host, end('open')).on('error', end('closed')).setTimeout(5000, end('closed'));`;

/**
 * It affects the whole cluster, so the scenario must run alone. kind's own network always enforces.
 */
export async function enforceNetworkPolicies(): Promise<AsyncDisposable> {
  await succeed(join(repositoryDirectory, '.ci/with-tools'), ['--enforce', KIND_CLUSTER]);
  return {
    async [Symbol.asyncDispose]() {
      await Promise.all(NODES.map((node) => onNode(node, STOP_ENFORCER)));
    },
  };
}

/**
 * Starts a pod that may open any connection, so that only the policies of its target can refuse
 * one.
 * @returns a function that tells whether the pod reaches a port
 */
export async function startOutsider(
  namespace: Namespace,
): Promise<(host: string, port: number) => Promise<boolean>> {
  const labels = { ...TEAM, app: 'outsider' };
  const metadata = { name: 'outsider', labels };
  const container = {
    name: 'main',
    image: imageNamed(await imageTag('current')),
    command: ['node', '--eval=setInterval(() => {}, 60_000)'],
    resources: { limits: { cpu: '500m', memory: '128Mi' } },
    securityContext: {
      runAsNonRoot: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
  };
  await namespace.apply(
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { containers: [container], terminationGracePeriodSeconds: 0 },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata,
      spec: { podSelector: { matchLabels: labels }, policyTypes: ['Egress'], egress: [{}] },
    },
  );
  await namespace.wait('condition=Ready', 'pod/outsider');
  return async (host, port) =>
    (await namespace.run('exec', 'outsider', '--', 'node', '--eval', DIAL, host, `${port}`)) ===
    'open';
}
