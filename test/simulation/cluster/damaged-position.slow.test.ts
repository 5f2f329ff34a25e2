// A database without page checksums can have a damaged consistent index or term. The member must
// then stop with a diagnosis, and the others must continue.
import { expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import type { EntryId } from '../../../node/src/store/raft/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { memberOn, Story } from '../testing/story.ts';
import type { Host } from './host.ts';

const DAMAGES: Record<string, (position: EntryId) => EntryId> = {
  'an index far ahead': ({ index, term }) => ({ index: index + 2 ** 20, term }),
  'an index beyond 2^53': ({ index, term }) => ({ index: index + 2 ** 60, term }),
  'an index of an earlier term': ({ term }) => ({ index: 1, term }),
  'a higher term': ({ index, term }) => ({ index, term: term + 64 }),
  'a lower term': ({ index, term }) => ({ index, term: term - 1 }),
};
const DIAGNOSIS = /consistent index (or term )?is damaged|this member's database is damaged/;

const put = (story: Story, key: string): Promise<unknown> =>
  story.result(
    memberOn(story.leader).propose({ put: PutRequest.create({ key: utf8FromText(key) }) }),
  );

/** Returns the reason for the exit that follows. */
async function restartDamaged(story: Story, host: Host, damage: string): Promise<string> {
  const { consistentIndex, backend } = memberOn(host).state;
  const { index, term } = DAMAGES[damage]!(consistentIndex);
  consistentIndex.set(index, term);
  consistentIndex.write(backend.bucket('meta'));
  await story.result(backend.commitNow());
  host.kill('process');
  host.start();
  await story.until(() => story.exits.has(host));
  return story.exits.get(host)!;
}

async function started(members: number): Promise<Story> {
  const story = new Story({ members });
  await story.start(story.cluster.hosts);
  await put(story, 'before');
  await story.forMs(1_000);
  return story;
}

test.each(Object.keys(DAMAGES).flatMap((damage) => [1, 2, 3].map((n) => [damage, n] as const)))(
  'a database with %s, in a cluster of %i',
  async (damage, members) => {
    const story = await started(members);
    const { hosts } = story.cluster;
    const host = hosts.find((one) => one !== story.leader) ?? story.leader;
    expect(await restartDamaged(story, host, damage)).toMatch(DIAGNOSIS);
    expect([...story.exits.keys()]).toEqual([host]);
    if (members === 3) await put(story, 'after');
  },
);

test.each(Object.keys(DAMAGES).filter((damage) => !damage.includes('2^53')))(
  'a single member with %s starts with --force-new-cluster',
  async (damage) => {
    const story = await started(1);
    const host = story.leader;
    await restartDamaged(story, host, damage);
    host.changedFlags = { 'force-new-cluster': 'true' };
    await story.start([host]);
    await put(story, 'after');
    await story.forMs(1_000);
    host.kill('process');
    host.changedFlags = {};
    await story.start([host]);
    for (const key of ['before', 'after'])
      expect(memberOn(host).store.count(utf8FromText(key), undefined)).toBe(1);
  },
);

test('--force-new-cluster rejects an index that no log can hold, and names another way', async () => {
  const story = await started(1);
  const host = story.leader;
  host.changedFlags = { 'force-new-cluster': 'true' };
  expect(await restartDamaged(story, host, 'an index beyond 2^53')).toContain('snapshot restore');
});
