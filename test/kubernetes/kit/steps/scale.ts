// Scales up, down to one member, and up again, with kubectl and through the configuration.
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { RELEASE, type Kit } from '../kit.ts';
import type { Step } from '../step.ts';

const byKubectl = (from: number, to: number): Step => ({
  title: `scale ${from} → ${to}, kubectl scale`,
  group: 'scale',
  members: to,
  async run(kit: Kit): Promise<void> {
    await kit.kubectl.run('scale', `statefulset/${RELEASE}`, `--replicas=${to}`);
    await kit.settled(to);
  },
});

const byConfiguration = (from: number, to: number): Step => ({
  title: `scale ${from} → ${to}, configuration`,
  group: 'scale',
  async run(kit: Kit): Promise<void> {
    await kit.configure({ members: to });
    await kit.settled(to);
  },
});

export const scaling: readonly Step[] = [
  byKubectl(3, 5),
  byKubectl(5, 3),
  byConfiguration(3, 5),
  byConfiguration(5, 3),
  byConfiguration(3, 1),
  byConfiguration(1, 3),
];

interface Owned {
  readonly metadata: { readonly managedFields: readonly { readonly subresource?: string }[] };
}

/**
 * `kubectl scale` takes ownership of `replicas`, which Helm 4 cannot set until the members release
 * it.
 */
export const deployedAfterScaling: Step = {
  title: 'kubectl scale 3 → 4, then members: 3',
  group: 'helm4',
  async run(kit: Kit): Promise<void> {
    await kit.kubectl.run('scale', `statefulset/${RELEASE}`, '--replicas=4');
    await kit.settled(4);
    await eventually(
      'the end of the claim on the number of members',
      async () => {
        const set = await kit.kubectl.get<Owned>('statefulset', RELEASE, '--show-managed-fields');
        const owners = set?.metadata.managedFields ?? [];
        return owners.every(({ subresource }) => subresource !== 'scale') || undefined;
      },
      20_000,
    );
    await kit.configure({ members: 3 });
    await kit.settled(3);
  },
};
