// Automatic recovery from NOSPACE never discards history that no setting has given up.
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startCluster } from '../../support/cluster.ts';

test('without a retention, a full database keeps its history until a person compacts it', async () => {
  const flags = ['--auto-defragment', `--quota-backend-bytes=${8 * 1024 * 1024}`];
  const cluster = await startCluster({ flags });
  onTestFinished(() => cluster.stop());
  using client = new Client({ endpoints: cluster.endpoints });
  const { revision } = await client.put('key', 'first');
  const fill = async () => {
    for (let i = 0; i < 100; i++) await client.put('key', 'x'.repeat(200_000));
  };
  await expect(fill()).rejects.toThrow('database space exceeded');

  const advised = await eventually(
    'the advice to compact',
    () => /ctl compaction (\d+)/.exec(readFileSync(cluster.member(0).logFile, 'utf8'))?.[1],
  );
  expect((await client.get('key', { revision }))?.text()).toBe('first');

  await client.compact(Number(advised));
  await eventually('the recovery', async () => (await client.maintenance.alarms()).length === 0);
  await client.put('key', 'last');
}, 90_000);
