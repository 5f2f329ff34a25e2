// A new cluster whose name may have backups: a member and the bootstrap pods, as processes.
import { spawn } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { manifestObject, manifestText } from '../../../node/src/operations/backup/manifest.ts';
import { manifestAt } from '../../../node/src/operations/backup/testing/manifests.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { CHECKS_BACKUPS } from '../../../node/src/operations/kubernetes/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { kitJson, testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { BINARY } from '../../support/binary.ts';
import { TestStatefulSet } from '../../support/pods.ts';

const KIT = { ...testKit({ mode: 'plain' }, 1), name: 'store', namespace: 'shop' };

const backupTo = (path: string) =>
  ({
    destination: { kind: 'volume', path },
    retention: { count: 28, days: 7 },
    encryptionKeyFile: '',
    compression: 'none' as const,
    verify: false,
  }) as const;

function saveBackup(directory: string): void {
  const saved = manifestAt('2026-11-21T00:00:00Z', {
    cluster: { name: 'store', namespace: 'shop', id: 'abc' },
  });
  mkdirSync(directory);
  writeFileSync(join(directory, manifestObject(saved.name)), manifestText(saved));
}

async function startNewCluster() {
  const set = new TestStatefulSet('127.0.119');
  onTestFinished(() => set.end());
  const pod = set.pod(0);
  const first = join(set.directory, 'first');
  const second = join(set.directory, 'second');
  const env = {
    ...process.env,
    BINNACLE_KIT_FILE: join(set.directory, 'kit.json'),
    BINNACLE_TEST_KUBERNETES_API: await set.api.start(),
  };
  set.want(1, { annotations: { [CHECKS_BACKUPS]: 'true' } });
  pod.start();
  return {
    set,
    pod,
    first,
    second,
    configure: (path: string, secondaryPath?: string): void => {
      const secondaryBackup = secondaryPath && { ...backupTo(secondaryPath), maxAgeHours: 50 };
      const kit = { ...KIT, backup: backupTo(path), ...(secondaryBackup && { secondaryBackup }) };
      writeFileSync(env.BINNACLE_KIT_FILE, kitJson(kit));
    },
    untilSaid: (text: string) =>
      eventually(text, async () => (await pod.probe('startup')).text.includes(text)),
    /** What Kubernetes does when a Deployment is scaled up. */
    startChecker: (...flags: string[]) => {
      const checker = spawn(BINARY, ['bootstrap', ...flags], { env, stdio: 'ignore' });
      onTestFinished(() => void checker.kill('SIGKILL'));
      return checker;
    },
  };
}

test('it starts unless there are backups, and then waits to be told', async () => {
  const { set, pod, first, configure, untilSaid, startChecker } = await startNewCluster();
  using client = new Client({ endpoints: [pod.clientUrl] });
  configure(first);
  await untilSaid('deployment/store-bootstrap');
  const checker = startChecker();
  await set.untilReady(1);
  checker.kill('SIGKILL');
  await client.put('kept', 'yes');
  saveBackup(first);

  await pod.stop('SIGKILL');
  pod.wipe();
  set.forgetRecord();
  pod.start();
  await untilSaid('deployment/store-bootstrap');
  startChecker();
  await untilSaid('has backups of this cluster');
  expect(await pod.isReady()).toBe(false);
  await eventually('the Event', () => set.events.some(({ reason }) => reason === 'BackupsFound'));

  // What backup.startEmpty changes.
  set.want(1);
  await set.untilReady(1);
  expect(await client.get('kept')).toBeUndefined();
  expect(set.record).not.toHaveProperty('hold');
}, 120_000);

test('it waits for backups that only the second destination has', async () => {
  const { set, pod, first, second, configure, untilSaid, startChecker } = await startNewCluster();
  configure(first, second);
  saveBackup(second);
  startChecker();
  await untilSaid('deployment/store-bootstrap-secondary');
  await eventually('the request for the second pod', () =>
    set.api.seen.some(({ path }) => path.endsWith('/store-bootstrap-secondary/scale')),
  );
  startChecker('--secondary');
  await untilSaid('backup.secondary.destination has backups of this cluster');
  expect(await pod.isReady()).toBe(false);
}, 120_000);

test('a second destination that becomes the first during the check is still checked', async () => {
  const { first, second, configure, untilSaid, startChecker } = await startNewCluster();
  configure(first, second);
  saveBackup(second);
  const checker = startChecker();
  await untilSaid('deployment/store-bootstrap-secondary');
  checker.kill('SIGKILL');
  configure(second);
  startChecker();
  await untilSaid('backup.destination has backups of this cluster');
}, 120_000);

test.each(['is fixed', 'is removed'])(
  'it waits until a second destination that cannot be listed %s',
  async (remedy) => {
    const { set, pod, first, second, configure, untilSaid, startChecker } = await startNewCluster();
    configure(first, second);
    writeFileSync(second, 'not a directory');
    const checker = startChecker();
    startChecker('--secondary');
    const failure = () => set.events.find(({ reason }) => reason === 'BootstrapFailed')?.message;
    await eventually('the Event', () => failure() !== undefined);
    expect(failure()).toMatch(/check backup\.secondary\.destination .*backup\.startEmpty/);
    await untilSaid('deployment/store-bootstrap-secondary');
    expect(await pod.isReady()).toBe(false);

    if (remedy === 'is fixed') rmSync(second);
    else {
      // The new settings restart the first pod.
      checker.kill('SIGKILL');
      configure(first);
      startChecker();
    }
    await set.untilReady(1);
  },
  120_000,
);
