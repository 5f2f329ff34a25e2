// While no key exists, healthy members can report different hashes for the same revision.
import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { ETCD, MixedCluster, NOT_BUILT } from '../migration/mixed-cluster.ts';

const SHORT_LOG = ['--snapshot-count=10', '--snapshot-catchup-entries=5'];
const SLOW_COMPACTION = ['--compaction-batch-limit=2', '--compaction-sleep-interval=1h'];

test.for(
  variants([
    ['compacted at its last revision', []],
    ['is still running an earlier compaction', SLOW_COMPACTION],
  ] as const),
)('a member without keys accepts the snapshot of an etcd that %s', async ([, slow], { skip }) => {
  skip(ETCD['3.7'] === undefined, NOT_BUILT);
  await using mixed = await MixedCluster.start(['binnacle', '3.7', '3.7'], [...SHORT_LOG, ...slow]);
  const member = mixed.cluster.member(0);
  using own = new Client({ endpoints: [member.clientUrl] });
  using others = new Client({ endpoints: mixed.cluster.endpoints.slice(1) });
  for (let i = 0; i < 8; i++) await own.put('a', `${i}`);
  await own.compact((await own.put('b', '1')).header.revision);
  const { revision } = (await own.delete('', { prefix: true })).header;
  await member.stop();
  await eventually('a leader', () => others.count('a'));
  if (slow.length === 0) await others.compact(revision, { physical: true });
  for (let i = 0; i < 130; i++) await others.put('c', `${i}`);

  member.start();
  await mixed.untilHealthy();
  expect(String((await own.get('c'))?.value)).toBe('129');
  expect(await readFile(member.logFile, 'utf8')).not.toContain('another history');
});

test('the initial corruption check passes after the peers compacted at the last revision', async () => {
  const flags = ['--feature-gates=InitialCorruptCheck=true'];
  await using mixed = await MixedCluster.start(['binnacle', 'binnacle', 'binnacle'], flags);
  const member = mixed.cluster.member(0);
  using own = new Client({ endpoints: [member.clientUrl] });
  using others = new Client({ endpoints: mixed.cluster.endpoints.slice(1) });
  await own.compact((await own.put('a', '1')).header.revision, { physical: true });
  const { revision } = (await own.delete('a')).header;
  await member.stop();
  await eventually('a leader', () => others.count('a'));
  await others.compact(revision, { physical: true });

  member.start();
  await mixed.untilHealthy();
});
