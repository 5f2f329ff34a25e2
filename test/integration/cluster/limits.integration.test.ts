// Limits on real members, through `binnacle limits` and etcdctl.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { run, type Outcome } from '../../support/process.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/oracle.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const etcdctl = oracle('etcdctl');
if (etcdctl === undefined)
  console.warn(`skipped: etcdctl is not there (test/conformance/build-oracles.sh)`);

describe.skipIf(etcdctl === undefined)('limits', () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await startCluster({ members: 3 });
  }, 120_000);
  afterAll(() => cluster.stop());

  const limits = (...words: string[]) =>
    runBinnacle(['limits', ...words, '--endpoints', cluster.endpoints.join(',')]);
  const ctl = (member: number, ...words: string[]): Promise<Outcome> =>
    run(etcdctl!, ['--endpoints', cluster.member(member).clientUrl, ...words]);

  /** A follower may apply the limit slightly after the client that set it gets its response. */
  const refusedEverywhere = async (text: string, ...words: string[]): Promise<void> => {
    for (const member of [0, 1, 2])
      await eventually(`a refusal by member ${member}`, async () => {
        const { code, stderr } = await ctl(member, ...words);
        return code !== 0 && stderr.includes(text);
      });
  };

  test('apply on every member, even after a restart, until they are deleted', async () => {
    expect(await limits('set', 'prefix', '/jobs/', '--stored-bytes', '2k')).toMatchObject({
      code: 0,
      stdout: 'prefix "/jobs/": stored-bytes=2000\n',
    });
    const value = 'x'.repeat(3000);
    const full = 'etcdserver: mvcc: database space exceeded';
    await refusedEverywhere(full, 'put', '/jobs/1', value);
    expect(await ctl(1, 'put', '/other', value)).toMatchObject({ code: 0 });
    expect((await ctl(1, 'alarm', 'list')).stdout).toBe('');
    for (const member of cluster.members) await member.restart();
    await cluster.untilHealthy();
    await refusedEverywhere(full, 'put', '/jobs/1', value);
    expect((await limits('list')).stdout).toBe('prefix "/jobs/": stored-bytes=2000\n');
    expect(await limits('delete', 'prefix', '/jobs/')).toMatchObject({ code: 0 });
    await eventually('a put', async () => (await ctl(2, 'put', '/jobs/1', value)).code === 0);
  });

  test('on a user apply only to that user, and only root can change them', async () => {
    const root = ['--user', 'root:secret'];
    const zoe = ['--user', 'zoe:secret'];
    const steps = [
      ['user', 'add', 'root:secret'],
      ['user', 'grant-role', 'root', 'root'],
      ['user', 'add', 'zoe:secret'],
      ['role', 'add', 'all'],
      ['role', 'grant-permission', 'all', 'readwrite', '', '--from-key'],
      ['user', 'grant-role', 'zoe', 'all'],
      ['auth', 'enable'],
    ];
    for (const step of steps) expect(await ctl(0, ...step)).toMatchObject({ code: 0 });
    const wanted = ['set', 'user', 'zoe', '--bytes-per-second', '1'];
    expect((await limits(...wanted, ...zoe)).stderr).toContain('permission denied');
    expect(await limits(...wanted, ...root)).toMatchObject({ code: 0 });
    await refusedEverywhere('limit bytes-per-second=1 of user "zoe"', 'get', 'a', ...zoe);
    expect(await ctl(0, 'get', 'a', ...root)).toMatchObject({ code: 0 });
    expect(await limits('delete', 'user', 'zoe', ...root)).toMatchObject({ code: 0 });
    expect(await ctl(0, 'auth', 'disable', ...root)).toMatchObject({ code: 0 });
  });
});
