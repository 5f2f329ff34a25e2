// Returns to an earlier deployment after a failed update or an uninstall. The kit must resume with
// every acknowledged write.
import assert from 'node:assert/strict';
import { RELEASE, type Kit } from '../kit.ts';
import type { Step } from '../step.ts';

const CLAIM = `${RELEASE}-backup`;

/** A recreated volume has a different UID. */
async function volumes(kit: Kit): Promise<string[]> {
  const claims = await kit.kubectl.list<{ metadata: { name: string; uid: string } }>(
    'persistentvolumeclaims',
    kit.selector,
  );
  return claims.map(({ metadata }) => `${metadata.name} ${metadata.uid}`);
}

const volumeForBackups: Step = {
  title: 'backups off and on again, to the volume that is there',
  group: 'again',
  async run(kit) {
    await kit.configure({ backup: { enabled: true, destination: { kind: 'volume' } } });
    const before = await volumes(kit);
    assert(before.some((each) => each.startsWith(`${CLAIM} `)));
    await kit.configure({ backup: { enabled: false } });
    assert.deepEqual(await volumes(kit), before, 'they stay');
    await kit.configure({ backup: { enabled: true } });
    assert.deepEqual(await volumes(kit), before, 'they are used again');
  },
};

/** Leaves out the Jobs that a CronJob started. */
async function namesOf(kit: Kit, kind: string): Promise<string[]> {
  const found = await kit.kubectl.list<{
    metadata: { name: string; ownerReferences?: { kind: string }[] };
  }>(kind, kit.selector);
  return found
    .filter(({ metadata }) => !metadata.ownerReferences?.some((owner) => owner.kind === 'CronJob'))
    .map(({ metadata }) => metadata.name);
}

const revertedUpdate: Step = {
  title: 'an update that fails halfway, reverted',
  group: 'again',
  async run(kit) {
    const [jobs, deployments] = [await namesOf(kit, 'jobs'), await namesOf(kit, 'deployments')];
    assert(jobs.length > 0 && deployments.length > 0, 'the installation has Jobs and Deployments');
    // The Service is updated last, so the new Job and rollout gate already exist when it fails.
    const broken = {
      podAnnotations: { release: 'broken' },
      service: { annotations: { 'a b': 'c' } },
    };
    await assert.rejects(
      kit.installation.apply({ ...kit.config, ...broken }),
      /Invalid value: "a b"/,
    );
    assert.notDeepEqual(await namesOf(kit, 'jobs'), jobs, 'the update replaced the Job');
    await kit.configure({});
    const reverted = await namesOf(kit, 'jobs');
    assert.equal(reverted.length, jobs.length, 'the Jobs exist once');
    assert.deepEqual(await namesOf(kit, 'deployments'), deployments);
    await kit.configure({});
    assert.deepEqual(await namesOf(kit, 'jobs'), reverted, 'the next update changes nothing');
    await kit.settled(kit.members);
  },
};

const wholeCluster: Step = {
  title: 'destroyed and deployed again',
  group: 'again',
  stopsTheCluster: true,
  async run(kit) {
    const before = await volumes(kit);
    await kit.installation.remove();
    assert.deepEqual(await kit.pods(), []);
    assert.deepEqual(await volumes(kit), before, 'they stay');
    await kit.installation.apply(kit.config);
    await kit.untilJobs();
    await kit.access.find();
    kit.workload.watcher.reconnect();
    assert.deepEqual(await volumes(kit), before, 'they are used again');
  },
};

export const again: readonly Step[] = [volumeForBackups, revertedUpdate, wholeCluster];
