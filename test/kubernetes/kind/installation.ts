// An installation named binnacle, in one namespace of the shared kind cluster.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Kubectl, type Pod } from '../kit/kubectl.ts';
import type { Checkout } from './checkout.ts';

export const KIND_CLUSTER = 'binnacle';

const TLS = '  binnacle:tls:\n';
const GRACE = `${TLS}    # With the default, a rotation spends minutes waiting for clients.
    clientGraceSeconds: 3
`;
const TIMING = `config:
  # All nodes share one machine, where starting pods can stall the leader for over a second.
  binnacle:extraFlags: [--heartbeat-interval=500, --election-timeout=5000]
`;

/** @param stack the path of a Pulumi.kind.yaml in the checkout */
export function addTestSettings(checkout: Checkout, stack: string, more = ''): void {
  const hasTls = readFileSync(join(checkout.directory, stack), 'utf8').includes(TLS);
  checkout.replace(stack, 'config:\n', TIMING + more + (hasTls ? '' : TLS));
  checkout.replace(stack, TLS, GRACE);
}

export function installationIn(namespace: string) {
  const kubectl = new Kubectl(namespace);
  const members = () => kubectl.list<Pod>('pods', 'app.kubernetes.io/component=member');
  const binnacle = (pod: string, ...args: string[]) =>
    kubectl.run('exec', pod, '--', 'binnacle', ...args);
  const assertVoters = async (count: number): Promise<void> => {
    const listed = await binnacle('binnacle-0', 'ctl', 'member', 'list', '-w', 'json');
    const { members: all } = JSON.parse(listed) as { members: { isLearner?: boolean }[] }; // etcdctl's format
    assert.deepEqual(
      all.map(({ isLearner }) => isLearner === true),
      Array<boolean>(count).fill(false),
    );
  };
  return { kubectl, members, binnacle, assertVoters };
}
