// A member reports the real reason for which it does not serve.
import { expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import type { ReportedCode } from '../../../node/src/foundation/wire/member-states.ts';
import { stateReport } from '../../../node/src/store/server/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { lose } from '../history/losses.ts';
import { memberOn, Story } from '../testing/story.ts';
import { SimRandom } from '../world/random.ts';
import type { Host } from './host.ts';

async function started(flags: Record<string, string> = {}) {
  const story = new Story({ flags: [flags, flags, flags] });
  await story.start(story.cluster.hosts);
  await story.forMs(1_000);
  const { leader } = story;
  const [first, second] = story.cluster.hosts.filter((one) => one !== leader) as [Host, Host];
  return { story, leader, first, second };
}

async function write(story: Story, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const put = PutRequest.create({ key: utf8FromText('key') });
    await story.result(memberOn(story.leader).propose({ put }));
  }
  await story.forMs(1_000);
}

function statesOn({ process }: Host) {
  if (process?.member === undefined) return [];
  return stateReport(process.member, process.isServing ? 'serving' : 'joining').states;
}

/** Returns the state's detail. */
async function reaches(story: Story, host: Host, code: ReportedCode): Promise<string> {
  await story.until(() => statesOn(host)[0]?.code === code);
  return statesOn(host)[0]!.detail;
}

test('the stale-disk check, the wait for a quorum, and catching up follow each other', async () => {
  const { story, leader, first, second } = await started();
  expect(statesOn(first)).toEqual([]);
  for (const host of story.cluster.hosts) host.kill('process');
  first.start();
  const others = [leader.name, second.name].sort().join(', ');
  expect(await reaches(story, first, 'stale-disk-check')).toBe(`waiting for ${others}`);
  expect(await reaches(story, first, 'waiting-for-quorum')).toBe(`it cannot reach ${others}`);
  second.start();
  await reaches(story, first, 'catching-up');
  await story.start([first]);
  expect(statesOn(first)).toEqual([]);
});

test('a disk that is known to be stale', async () => {
  const { story, first, second } = await started();
  const image = first.disk.image();
  await write(story, 3);
  for (const host of [first, second]) host.kill('process');
  first.disk.restore(image);
  first.start();
  const detail = await reaches(story, first, 'stale-disk');
  expect(detail).toMatch(new RegExp(`the log ends at .*; waiting for ${second.name}$`));
});

test('a log that has lost entries of the database', async () => {
  const { story, leader, first, second } = await started();
  second.kill('process');
  const image = first.disk.image();
  await write(story, 3);
  for (const host of [leader, first]) host.kill('process');
  lose(first, 'lostLogWrites', image, new SimRandom(1));
  for (const host of [first, second]) host.start();
  expect(await reaches(story, first, 'missing-entries')).toMatch(/^the database is at entry \d+/);
});

test('two histories, neither of which has a quorum', async () => {
  const { story, leader, first, second } = await started();
  second.kill('process');
  const image = first.disk.image();
  await write(story, 3);
  for (const host of [leader, first]) host.kill('process');
  first.disk.restore(image);
  await story.start([first, second]);
  first.kill('process');
  await story.forMs(5_000);
  leader.start();
  expect(await reaches(story, leader, 'history-conflict')).toContain(`member ${second.name}`);
  await story.forMs(20_000);
  expect([story.cluster.leader(), story.exits.size]).toEqual([undefined, 0]);
});

test('installing a snapshot', async () => {
  const { story, first } = await started({
    'snapshot-count': '8',
    'snapshot-catchup-entries': '2',
  });
  first.kill('process');
  await write(story, 30);
  first.start();
  expect(await reaches(story, first, 'installing-snapshot')).toBe('');
});

test('waiting to be admitted, and holding writes for a restore', async () => {
  const { story, first } = await started();
  const member = memberOn(first);
  expect(stateReport(member, 'admission').states).toMatchObject([{ code: 'not-admitted' }]);
  await story.result(member.proposer.suspend(1_000));
  expect(statesOn(first)).toMatchObject([{ code: 'writes-suspended' }]);
});
