// A mirror outlasts an outage of its destination, and can be resumed without a new first copy.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { serverBinary } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';

test('the destination equals the source after an outage, and after a resumption', async () => {
  const [source, destination] = await Promise.all([startCluster(), startCluster()]);
  onTestFinished(async () => void (await Promise.all([source.stop(), destination.stop()])));
  using from = new Client({ endpoints: source.endpoints });
  using to = new Client({ endpoints: destination.endpoints, timeoutMs: 60_000 });
  const logFile = join(source.directory, 'mirror.log');
  const log = () => readFileSync(logFile, 'utf8');
  const start = (...flags: string[]) => {
    const own = ['ctl', `--endpoints=${source.endpoints[0]}`, '--command-timeout=2s'];
    const args = [...own, 'make-mirror', destination.endpoints[0]!, ...flags];
    return new Background(serverBinary, args, { logFile });
  };
  const keys = async () => (await to.range('', { prefix: true })).kvs.map((kv) => kv.keyText());
  const replace = async (old: string, key: string) => {
    await from.delete(old);
    await from.put(key, '');
  };

  await from.put('first', '');
  const mirror = start();
  await expect.poll(keys).toEqual(['first']);
  await destination.member(0).kill();
  await replace('first', 'second');
  await expect.poll(log).toContain('retrying until the cluster responds');
  destination.member(0).start();
  await expect.poll(keys).toEqual(['second']);
  expect(await mirror.stop('SIGINT')).toBe(0);

  await replace('second', 'third');
  await expect.poll(log).toMatch(/--rev=[45]/);
  const resumed = start(/--rev=\d+/.exec(log())![0]);
  await expect.poll(keys).toEqual(['third']);
  await resumed.stop();
});
