// After --force-new-cluster on an older disk, members that this disk never knew can still call.
import { expect, test } from 'vitest';
import { REVISION_BUMP, present } from '../../../node/src/foundation/base/index.ts';
import { memberOn } from '../testing/story.ts';
import { addMember, growTo } from './members.ts';
import { Trial, keysOn } from './trial.ts';

/** The first member is forced from a copy of its disk from before the cluster grew. */
async function forcedFromCopy(seed: number, members: number) {
  const flags = { 'strict-reconfig-check': 'false' };
  const trial = new Trial({ seed, members: 1, hosts: 5, flags, replacesCluster: true });
  await trial.startAll();
  await trial.fill(2);
  const first = trial.leader;
  const image = first.disk.image();
  await growTo(trial, members);
  const former = new Map(trial.memberHosts.slice(1).map((host) => [host, host.entry]));
  for (const host of trial.memberHosts) host.kill('power');
  for (const host of former.keys()) host.entry = undefined;
  first.disk.restore(image);
  const entry = present(first.entry, 'it is a member');
  first.entry = { ...entry, forceNewCluster: true };
  await trial.startAll();
  await trial.fill(3);
  first.kill('process');
  first.entry = entry;
  await trial.startAll();
  return { trial, first, former };
}

test.each([1, 2, 3, 4, 5, 6])('former members never stop the cluster, seed %i', async (seed) => {
  // Two former members have a quorum, and elect a leader of their own.
  const { trial, first, former } = await forcedFromCopy(seed, 2 + (seed % 2));
  if (seed > 3) {
    await addMember(trial, trial.cluster.hosts[4]!);
    await trial.startAll();
  }
  const keys = keysOn(memberOn(first));
  for (const [host, entry] of former) {
    host.entry = entry;
    host.start();
  }
  await trial.forMs(10_000);
  expect(await trial.result(trial.write(first))).toBe(true);
  first.kill('process');
  first.start();
  await trial.forMs(10_000);
  expect(await trial.result(trial.write(first))).toBe(true);
  expect([...keysOn(memberOn(first))]).toEqual(expect.arrayContaining([...keys]));
  expect(memberOn(first).store.revision).toBeGreaterThan(REVISION_BUMP);
});

test('a member that joined after the declaration still shows that a disk is stale', async () => {
  const { trial, first } = await forcedFromCopy(7, 2);
  const image = first.disk.image();
  await addMember(trial, trial.cluster.hosts[4]!);
  await trial.startAll();
  await trial.fill(3);
  first.kill('power');
  first.disk.restore(image);
  first.start();
  await trial.forMs(10_000);
  expect(memberOn(first).replica.diskCheck.loss).toContain('the disk does not know it');
});
