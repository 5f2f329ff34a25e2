// The status ConfigMap describes only this cluster's backups at the configured destination.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startKitPod } from './kit-pod.ts';

test('no other backup hides a failing destination', { timeout: 300_000 }, async () => {
  await using stack = new AsyncDisposableStack();
  const pod = await startKitPod(stack);
  const obstacle = join(pod.directory, 'volume');
  const configured = join(obstacle, 'backups');
  const elsewhere = join(pod.directory, 'elsewhere');
  writeFileSync(obstacle, '');
  pod.configure({ destination: { kind: 'volume', path: configured } });
  expect((await pod.run(['backup', 'run'])).code).not.toBe(0);
  const failure = pod.status('status.json');
  expect(failure).toMatchObject({ lastError: expect.stringMatching(/./), lastVerified: null });
  rmSync(obstacle);

  for (const args of [
    ['backup', 'run', elsewhere],
    ['backup', 'accept', elsewhere],
    ['archive', elsewhere, '--base-backup'],
    ['backup', 'run', '--cluster-name=other'],
  ]) {
    const { code, stderr } = await pod.run(args);
    expect(code, stderr).toBe(0);
    expect(pod.status('status.json'), args.join(' ')).toEqual(failure);
    expect(stderr).toContain('binnacle-backup-status is not updated');
  }
  expect(pod.api.all('events', 'shop').map((event) => event['reason'])).toEqual(['BackupFailed']);

  await pod.run(['backup', 'run', `${configured}/`]);
  expect(pod.status('status.json')).toMatchObject({ lastError: '', verifiedBackups: 1 });
});
