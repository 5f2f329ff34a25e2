// A new cluster whose name may have backups: a member and the bootstrap pod, as processes.
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { manifestObject, manifestText } from '../../../node/src/backup/manifest.ts';
import { manifestAt } from '../../../node/src/backup/testing/manifests.ts';
import { Client } from '../../../node/src/client/index.ts';
import { CHECKS_BACKUPS } from '../../../node/src/kubernetes/index.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { kitJson, testKit } from '../../../node/src/reconcile/testing/kit.ts';
import { BINARY } from '../../support/binary.ts';
import { TestStatefulSet } from '../../support/pods.ts';

test('it starts unless there are backups, and then waits to be told', async () => {
  const set = new TestStatefulSet('127.0.119');
  onTestFinished(() => set.end());
  const pod = set.pod(0);
  using client = new Client({ endpoints: [pod.clientUrl] });
  const backup = {
    destination: { kind: 'volume', path: join(set.directory, 'backups') },
    retention: { count: 28, days: 7 },
    encryptionKeyFile: '',
    verify: false,
  } as const;
  const kit = { ...testKit({ mode: 'plain' }, 1), name: 'store', namespace: 'shop', backup };
  const environment = {
    BINNACLE_KIT_FILE: join(set.directory, 'kit.json'),
    BINNACLE_TEST_KUBERNETES_API: await set.api.start(),
  };
  writeFileSync(environment.BINNACLE_KIT_FILE, kitJson(kit));
  const untilSaid = (text: string) =>
    eventually(text, async () => (await pod.probe('startup')).text.includes(text));
  /** What Kubernetes does when the member scales the Deployment up. */
  const startChecker = () => {
    const env = { ...process.env, ...environment };
    const checker = spawn(BINARY, ['bootstrap'], { env, stdio: 'ignore' });
    onTestFinished(() => void checker.kill('SIGKILL'));
    return checker;
  };

  set.want(1, { annotations: { [CHECKS_BACKUPS]: 'true' } });
  pod.start();
  await untilSaid('deployment/store-bootstrap');
  const first = startChecker();
  await set.untilReady(1);
  first.kill('SIGKILL');
  await client.put('kept', 'yes');
  const saved = manifestAt('2026-11-21T00:00:00Z', {
    cluster: { name: 'store', namespace: 'shop', id: 'abc' },
  });
  mkdirSync(backup.destination.path);
  writeFileSync(join(backup.destination.path, manifestObject(saved.name)), manifestText(saved));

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
