// Older copies of the volumes are put back, as after a revert of volume snapshots.
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { kitJson, testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { AccessHistory } from '../../support/forward-only.ts';
import { TestStatefulSet, type TestPod } from '../../support/pods.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';

let set: TestStatefulSet;

beforeEach(() => void (set = new TestStatefulSet('127.0.117')));
afterEach(() => set.end());

const endpointsOf = (pods: TestPod[]) => ({ endpoints: pods.map((pod) => pod.clientUrl) });
const kill = (pods: TestPod[]) => Promise.all(pods.map((pod) => pod.stop('SIGKILL')));
const untilSaid = (pod: TestPod, text: string) =>
  eventually(`"${text}" from ${pod.name}`, async () =>
    (await pod.probe('startup')).text.includes(text),
  );

function copy(pod: TestPod): void {
  pod.signal('SIGSTOP');
  cpSync(pod.volume, `${pod.volume}.copy`, { recursive: true });
  pod.signal('SIGCONT');
}

function putBack(pod: TestPod): void {
  pod.wipe();
  cpSync(`${pod.volume}.copy`, pod.volume, { recursive: true });
}

/** Copies the volumes, changes the access, and stops the cluster. */
async function runPastCopies(members: number, seed: number) {
  const pods = set.members(members);
  const history = new AccessHistory(endpointsOf(pods));
  await set.begin(members);
  await set.untilReady(members);
  await history.begin();
  await set.scale(0);
  for (const pod of pods) copy(pod);
  await set.scale(members);
  await set.untilReady(members);
  await history.changeAccess(seed);
  await set.scale(0);
  return { pods, history };
}

test.each([3, 1])(
  'if all %i volumes go back, only the data does',
  async (members) => {
    const { pods, history } = await runPastCopies(members, members);
    for (const generation of [2, 3]) {
      for (const pod of pods) putBack(pod);
      await set.scale(members);
      // The second time, the copies predate a recovery, and only a person may choose them.
      if (generation === 3) await recover(pods[0]!, 'binnacle recover');
      await set.untilReady(members);
      await history.expectForwardOnly();
      expect(set.record).toMatchObject({ generation, order: null });
      await set.scale(0);
    }
    expect(set.events.map(({ reason }) => reason)).toContain('VolumesReverted');
  },
  150_000,
);

async function recover(pod: TestPod, reason: string): Promise<void> {
  await untilSaid(pod, reason);
  const outcome = await pod.binnacle(
    'recover',
    '--force',
    '--yes',
    String(set.record?.['clusterId']),
  );
  expect(outcome, outcome.stderr).toMatchObject({ code: 0 });
}

test('older volumes wait for a pod that is down, and recover keeps the newest users', async () => {
  const { pods, history } = await runPastCopies(3, 7);
  set.want(3);
  for (const pod of pods.slice(0, 2)) {
    putBack(pod);
    pod.start();
  }
  await untilSaid(pods[1]!, 'waiting for a member with newer data');
  await recover(pods[0]!, 'waiting for a member with newer data');
  await set.untilReady(2);
  pods[2]!.start();
  await set.untilReady(3);
  await history.expectForwardOnly();
}, 150_000);

test('a member that only lags starts with the others, and a corrupt record is replaced', async () => {
  const pods = set.members(3);
  await set.begin(3);
  await set.untilReady(3);
  await pods[2]!.stop();
  using client = new Client(endpointsOf(pods.slice(0, 2)));
  await client.put('missed', 'yes');
  const corrupt = btoa('{');
  set.putProgress({ progress: corrupt });
  await client.auth.addRole('recorded');
  await eventually('a new record', () => set.progress['progress'] !== corrupt);
  await kill(pods);

  pods[2]!.start();
  await untilSaid(pods[2]!, 'waiting for a member with newer data');
  pods[1]!.start();
  await eventually('a quorum', () => pods[2]!.isReady());
  expect((await client.get('missed'))?.text()).toBe('yes');
  expect(set.record).toMatchObject({ generation: 1, order: null });
});

test('a restore keeps the recorded users if the running member has older ones', async () => {
  const { pods, history } = await runPastCopies(1, 5);
  const newest = set.progress;
  // The member then starts as it would while the API server is down.
  set.putProgress({});
  putBack(pods[0]!);
  await set.scale(1);
  await eventually('a record', () => 'progress' in set.progress);
  set.putProgress(newest);

  const kitFile = join(set.directory, 'kit.json');
  const backups = join(set.directory, 'backups');
  writeFileSync(
    kitFile,
    kitJson({ ...testKit({ mode: 'plain' }, 1), name: 'store', namespace: 'shop' }),
  );
  const cluster = ['--endpoints', pods[0]!.clientUrl, '--cluster-name=shop', '--user=root:first'];
  const status = `--status-file=${join(set.directory, 'status')}`;
  const saved = await runBinnacle(['backup', 'run', backups, status, ...cluster]);
  expect(saved, saved.stderr).toMatchObject({ code: 0 });
  const asJob = { BINNACLE_KIT_FILE: kitFile, BINNACLE_TEST_KUBERNETES_API: set.api.url };
  const restored = await runBinnacle(
    ['restore', '--from', backups, '--in-place', '--yes=shop', ...cluster],
    asJob,
  );
  expect(restored, restored.stderr).toMatchObject({ code: 0 });
  expect(restored.stdout).toContain('those that the cluster last had');
  await set.untilReady(1);
  await history.expectForwardOnly();
});
