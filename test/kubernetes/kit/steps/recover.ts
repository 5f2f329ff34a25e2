// Permanent quorum loss: all volumes but one are deleted, and an operator runs `recover`.
import assert from 'node:assert/strict';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import type { Kit } from '../kit.ts';
import type { Step } from '../step.ts';
import { followSection } from './manual.ts';

const recover: Step = {
  title: 'two of three volumes lost, binnacle recover',
  group: 'recover',
  stopsTheCluster: true,
  async run(kit) {
    // The leader has every acknowledged write, so none may be lost.
    const survivor = (await kit.leader()).pod.metadata.name;
    const lost = [0, 1, 2].map((i) => kit.podName(i)).filter((name) => name !== survivor);
    await kit.kubectl.run('delete', 'pvc', ...lost.map((name) => `data-${name}`), '--wait=false');
    await kit.kubectl.run('delete', 'pod', ...lost, '--force', '--grace-period=0');
    await eventually('the loss of the quorum', () => askedFor(kit, survivor), 30_000);
    const doctor = await kit.kubectl.try(['exec', survivor, '--', 'binnacle', 'doctor']);
    // Of two, when the first that was lost was being replaced before the second had ended.
    assert.match(
      doctor.stdout,
      /CRITICAL {2}quorum is lost: 1 of [23] voting members are reachable/,
    );
    assert.match(
      await followSection(kit, 'disaster-recovery#recover-from-quorum-loss'),
      /Recovery requested/,
    );
    await kit.settled(kit.members);
  },
};

/** The ID that `binnacle recover` prompts for; undefined while it still sees a leader. */
async function askedFor(kit: Kit, pod: string): Promise<string | undefined> {
  const { stderr } = await kit.kubectl.try(['exec', pod, '--', 'binnacle', 'recover']);
  return /add --yes (?<id>[0-9a-f]+)/.exec(stderr)?.groups?.['id'];
}

export const recoveries: readonly Step[] = [recover];
