// The periodic HashKV comparison, on members whose stores are changed behind Raft.
import { expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { CompactionRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { memberOn, Story } from '../testing/story.ts';

/** Writes `first` on one follower, and `same` on the other members. */
async function clusterWith(first: string[], flags: Record<string, string>, isCompacted: boolean) {
  const story = new Story({ members: 3 });
  const { hosts } = story.cluster;
  for (const host of hosts) host.changedFlags = flags;
  await story.start(hosts);
  const odd = hosts.find((host) => host !== story.leader)!;
  for (const host of hosts) {
    for (const value of ['old', ...(host === odd ? first : ['same'])]) {
      const write = memberOn(host).store.beginWrite();
      write.put(utf8FromText('key'), utf8FromText(value), 0n);
      write.end();
    }
  }
  const compaction = CompactionRequest.create({ revision: 3 });
  if (isCompacted) await story.result(memberOn(story.leader).propose({ compaction }));
  await story.forMs(12_000);
  return { story, odd };
}

const CASES = [false, true].flatMap((isCompacted) => [
  { values: ['same'], isCompacted, isCorrupt: false },
  { values: ['other'], isCompacted, isCorrupt: true },
]);

test.each([...CASES, { values: ['same', 'extra'], isCompacted: false, isCorrupt: true }])(
  'the periodic check of a follower with $values, compacted: $isCompacted',
  async ({ values, isCompacted, isCorrupt }) => {
    const { story, odd } = await clusterWith(values, { 'corrupt-check-time': '10s' }, isCompacted);
    const alarms = memberOn(story.leader).state.alarms.list();
    expect(alarms.map(({ memberId }) => memberId)).toEqual(
      isCorrupt ? [memberOn(odd).localId] : [],
    );
  },
);
