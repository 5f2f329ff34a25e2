// The chart and the Pulumi component reject the same upgrades, with the same message.
import { expect, test } from 'vitest';
import { upgradeProblem } from '../components/upgrade-guard.ts';
import { NAMESPACE, needsHelm, template } from './testing/helm.ts';
import { upgradeOf } from './testing/live-cluster.ts';

const name = 'db';
const OR_STOP = /from 0\.9\.0: .* Upgrade to 0\.10\.0 first.* Or stop all members/;

interface Case {
  readonly label: string;
  readonly replicas?: number;
  readonly tags?: readonly string[];
  /** In the StatefulSet's template. */
  readonly deployedTag?: string;
  readonly stopped?: boolean;
  readonly ephemeral?: boolean;
  readonly error?: RegExp;
}

const CASES: Record<string, Case> = {
  'running members of 0.10.0': { label: '0.10.0', tags: ['0.10.0'] },
  'running members of 0.11.0': { label: '0.11.0', tags: ['0.11.0', '0.1.5'] },
  'a tag of the user, with 0.10.0': { label: '0.10.0', tags: ['0.1.0'], deployedTag: '0.1.0' },
  'a rollout between tags of the user': { label: '0.11.0', tags: ['0.1.0'], deployedTag: '0.2.0' },
  'running members of 0.9.0': { label: '0.9.0', tags: ['custom'], error: OR_STOP },
  'old members without pods': { label: '0.9.0', stopped: true, error: OR_STOP },
  'an unfinished rollout': {
    label: '0.10.0',
    tags: ['0.9.0-1a@sha256:2', '0.10.0'],
    error: OR_STOP,
  },
  'a last old pod': { label: '0.9.0', replicas: 0, tags: ['x'], stopped: true, error: OR_STOP },
  'a stopped cluster that stays stopped': { label: '0.9.0', replicas: 0, stopped: true },
  'a stopped cluster that would start': { label: '0.9.0', replicas: 0, error: OR_STOP },
  'old members without volumes': { label: '0.1.0', ephemeral: true, error: /members run it\.$/ },
};

test.concurrent.for(Object.entries(CASES))('an upgrade of %s', async ([, given], context) => {
  needsHelm(context);
  const { label, replicas = 3, tags = [], stopped = false, ephemeral = false, error } = given;
  const image = { registry: 'localhost:5000', tag: given.deployedTag ?? '0.10.0' };
  const values = { name, image, storage: { ephemeral } };
  const set = (await template(values)).find(({ kind }) => kind === 'StatefulSet')!;
  const live = [
    {
      ...set,
      metadata: { ...set.metadata, labels: { 'app.kubernetes.io/version': label } },
      spec: { ...(set['spec'] as object), replicas },
    },
    ...tags.map((tag, ordinal) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: `${name}-${ordinal}`, namespace: NAMESPACE, labels: {} },
      spec: { containers: [{ name: 'binnacle', image: `localhost:5000/binnacle:${tag}` }] },
    })),
  ];
  const problem = upgradeProblem(live, { name, namespace: NAMESPACE, stopped });
  const upgrade = upgradeOf(live, { ...values, stopped });
  if (error === undefined) {
    expect(problem).toBeUndefined();
    expect(await upgrade).toContainEqual(expect.objectContaining({ kind: 'StatefulSet' }));
  } else {
    await expect(upgrade).rejects.toThrow(problem);
    expect(problem).toMatch(error);
  }
});
