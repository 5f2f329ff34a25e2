// Runs `binnacle ctl` like etcdctl against a cluster with mutual TLS.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { DowngradeAction, MaintenanceService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle, type Outcome } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { CtlProcess } from './ctl-process.ts';

let cluster: TestCluster;
let environment: Record<string, string>;

beforeAll(async () => {
  const flags = ['--watch-progress-notify-interval', '200ms'];
  cluster = await startCluster({ members: 3, tls: true, flags, startTimeoutMs: 100_000 });
  const { caFile, certFile, keyFile } = cluster.clientTls!;
  environment = {
    ETCDCTL_ENDPOINTS: cluster.endpoints.join(','),
    ETCDCTL_CACERT: caFile,
    ETCDCTL_CERT: certFile,
    ETCDCTL_KEY: keyFile,
    ETCDCTL_COMMAND_TIMEOUT: '60s',
  };
}, 120_000);
afterAll(() => cluster?.stop());

const start = (line: string, input?: string): CtlProcess =>
  new CtlProcess(['ctl', ...line.split(' ')], environment, input);
const run = (line: string, input?: string): Promise<Outcome> => start(line, input).outcome;

/** Returns the output of a command that must succeed. */
async function ctl(line: string, input?: string): Promise<string> {
  const { code, stdout, stderr } = await run(line, input);
  expect({ line, code, stderr }).toEqual({ line, code: 0, stderr: '' });
  return stdout;
}

async function json(line: string) {
  return JSON.parse(await ctl(`${line} -w json`));
}

describe('keys', () => {
  test('are put, read and deleted', async () => {
    expect(await ctl('put k/a 1')).toBe('OK\n');
    expect(await ctl('put k/b', 'from standard input')).toBe('OK\n');
    expect(await ctl('put --prev-kv k/a 2')).toBe('OK\nk/a\n1\n');
    expect(await ctl('get k/ --prefix')).toBe('k/a\n2\nk/b\nfrom standard input\n');
    expect(await ctl('get k/a --print-value-only')).toBe('2\n');
    const { kvs, count } = await json('get k/a');
    expect(kvs[0]).toMatchObject({ key: 'ay9h', value: 'Mg==', version: 2 });
    expect(count).toBe(1);
    expect(await ctl('get missing')).toBe('');
    expect(await ctl('del k/a --prev-kv')).toBe('1\nk/a\n2\n');
    expect(await ctl('del k/a')).toBe('0\n');
  });

  test('are not emptied when there is no value', async () => {
    await ctl('put full 1');
    const { code, stdout, stderr } = await run('put full');
    expect([code, stdout]).toEqual([128, '']);
    expect(stderr).toContain('put needs a value');
    expect(await ctl('get full')).toBe('full\n1\n');
    expect(await ctl('put full ')).toBe('OK\n');
    expect(await ctl('get full')).toBe('full\n\n');
  });

  test('in a range are deleted immediately with --range, and otherwise after a warning', async () => {
    await Promise.all(['d/a', 'd/b', 'd/c'].map((key) => ctl(`put ${key} 1`)));
    const deletion = start('del d/a d/c');
    await eventually('the warning', () =>
      deletion.stderr.includes('With --range, there is no wait.\n'),
    );
    expect(deletion.stderr).toContain('Warning: deleting all keys from "d/a" up to "d/c"');
    deletion.interrupt();
    expect((await deletion.outcome).stdout).toBe('');
    expect(await ctl('del d/a d/c --range')).toBe('2\n');
  });

  test('are printed as fields, in hex, and in any order', async () => {
    await Promise.all(['f/a', 'f/b'].map((key) => ctl(`put ${key} ü"\n`)));
    expect(await ctl('get f/ --prefix --order=descend --keys-only')).toBe('f/b\n\nf/a\n\n');
    expect(await ctl('get f/a --hex')).toBe('\\x66\\x2f\\x61\n\\xc3\\xbc\\x22\\x0a\n');
    expect(await ctl('get f/a -w fields')).toMatch(
      new RegExp(
        String.raw`^"ClusterID" : \d+
"MemberID" : \d+
"Revision" : \d+
"RaftTerm" : \d+
"Key" : "f/a"
"CreateRevision" : \d+
"ModRevision" : \d+
"Version" : 1
"Value" : "ü\\"\\n"
"Lease" : 0
"More" : false
"Count" : 1
$`,
      ),
    );
    expect(await ctl('get f/ --prefix --count-only -w fields')).toMatch(/\n"Count" : 2\n$/);
  });

  test('change in transactions', async () => {
    await ctl('put t 1');
    const lines = 'value("t") = "1"\n\nput t two\nget t\n\nget nothing\n\n';
    expect(await ctl('txn', lines)).toBe('SUCCESS\n\nOK\n\nt\ntwo\n');
    expect(await ctl('txn', lines)).toBe('FAILURE\n\n');
  });

  test('are not changed by a truncated or malformed transaction', async () => {
    const cases: [string, number, string][] = [
      ['\nput cut 1\n', 3, 'Error: EOF'],
      ['\nput cut 1\n\n', 3, 'Error: EOF'],
      ['\nput cut 1\n\n ', 3, 'Error: EOF'],
      ['', 3, 'Error: EOF'],
      ['mod("cut") = 0\n\nput cut 1\n\n\n', 3, 'invalid line in the transaction: mod("cut") = 0'],
      ['\nput cut 1\nputt cut 1\n\n\n', 3, 'invalid line in the transaction: putt cut 1'],
      ['\nput cut\n\n\n', 128, 'put needs a value'],
    ];
    const outcomes = await Promise.all(cases.map(([input]) => run('txn', input)));
    outcomes.forEach(({ code, stdout, stderr }, i) => {
      const [input, exitCode, message] = cases[i]!;
      expect({ input, code, stdout }).toEqual({ input, code: exitCode, stdout: '' });
      expect(stderr).toContain(message);
    });
    expect(await ctl('get cut')).toBe('');
  });

  test('are written in transactions using the same escapes as in the output', async () => {
    const put = String.raw`put "bytes\x2f\xff" "\a\101\U0001f600\377"`;
    expect(await ctl('txn', `\n${put}\n\n\n`)).toBe('SUCCESS\n\nOK\n');
    const fields = await ctl('get bytes/ --prefix -w fields');
    expect(fields).toContain(String.raw`"Key" : "bytes/\xff"`);
    expect(fields).toContain(String.raw`"Value" : "\aA😀\xff"`);
    const compare = String.raw`val("bytes/\xff") = "\aA😀\xff"`;
    expect(await ctl('txn', `${compare}\n\n\n\n`)).toBe('SUCCESS\n');
  });

  test('change in interactive transactions, which end at the third empty line', async () => {
    const typed = new CtlProcess(['ctl', 'txn', '-i'], environment, '\nput typed 1\n\n\n', false);
    expect(await typed.outcome).toEqual({
      code: 0,
      stdout: `compares:
success requests (get, put, del):
failure requests (get, put, del):
SUCCESS

OK
`,
      stderr: '',
    });
  });

  test('are watched until the command is interrupted', async () => {
    const { header } = await json('put w 1');
    const watch = start(`watch w --rev ${header.revision}`);
    await eventually('the first event', () => watch.stdout === 'PUT\nw\n1\n');
    await ctl('del w');
    await eventually('the second event', () => watch.stdout === 'PUT\nw\n1\nDELETE\nw\n\n');
    watch.interrupt();
    expect((await watch.outcome).code).toBe(0);
  });

  test('run a command on each change', async () => {
    const { header } = await json('put exec 1');
    const show = 'echo "$ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY=$ETCD_WATCH_VALUE"';
    const line = ['ctl', 'watch', 'exec', '--rev', `${header.revision}`, '--', 'sh', '-c', show];
    const watch = new CtlProcess(line, environment);
    const first = 'PUT\nexec\n1\n"PUT" "exec"="1"\n';
    await eventually('the first command', () => watch.stdout === first);
    await ctl('del exec');
    const second = 'DELETE\nexec\n\n"DELETE" "exec"=""\n';
    await eventually('the second command', () => watch.stdout === first + second);
    watch.interrupt();
    await watch.outcome;
    const failing = await run(`watch exec --rev ${header.revision} -- false`);
    expect(failing.code).toBe(1);
    expect(failing.stderr).toBe('Error: command ["false"] error (exit status 1)\n');
  });

  test('report watch progress', async () => {
    const watch = start('watch silent --progress-notify');
    await eventually('progress', () => /^progress notify: \d+\n/.test(watch.stdout));
    watch.interrupt();
    await watch.outcome;
  });

  test('are compacted', async () => {
    const { header } = await json('put c 1');
    await ctl('put c 2');
    const { revision } = header;
    expect(await ctl(`compact ${revision + 1}`)).toBe(`compacted revision ${revision + 1}\n`);
    const [read, again] = await Promise.all([
      run(`get c --rev ${revision}`),
      run(`compaction ${revision}`),
    ]);
    for (const { code, stdout, stderr } of [read, again]) {
      expect([code, stdout]).toEqual([1, '']);
      expect(stderr).toContain('Error: etcdserver: mvcc: required revision has been compacted');
    }
  });
});

test('leases are granted, renewed, listed and revoked', async () => {
  const granted = await ctl('lease grant 100');
  const id = /^lease ([0-9a-f]{16}) granted with TTL\(100s\)\n$/.exec(granted)?.[1];
  await ctl(`put l 1 --lease=${id}`);
  const [renewed, left, all] = await Promise.all([
    ctl(`lease keep-alive --once ${id}`),
    ctl(`lease timetolive ${id} --keys`),
    ctl('lease list'),
  ]);
  expect(renewed).toBe(`lease ${id} keepalived with TTL(100)\n`);
  expect(left).toMatch(
    /^lease [0-9a-f]{16} granted with TTL\(100s\), remaining\((9\d|100)s\), attached keys\(\[l\]\)\n$/,
  );
  expect(all).toBe(`found 1 leases\n${id}\n`);
  expect(await ctl(`lease revoke ${id}`)).toBe(`lease ${id} revoked\n`);
  const [key, after] = await Promise.all([ctl('get l'), ctl(`lease timetolive ${id}`)]);
  expect([key, after]).toEqual(['', `lease ${id} already expired\n`]);
});

/**
 * Returns the third column. The first, the ID, has no leading zeros and therefore no fixed width.
 */
const nameIn = (line: string): string => line.split(', ')[2] ?? '';

describe('the cluster', () => {
  test('lists its members and their status', async () => {
    const [members, statuses, health, hashes, alarms] = await Promise.all([
      ctl('member list'),
      json('endpoint status --cluster'),
      ctl('endpoint health'),
      json('endpoint hashkv --cluster'),
      ctl('alarm list'),
    ]);
    const lines = members
      .trim()
      .split('\n')
      .sort((a, b) => nameIn(a).localeCompare(nameIn(b)));
    expect(lines).toHaveLength(3);
    cluster.members.forEach(({ name, peerUrl, clientUrl }, i) => {
      expect(lines[i]).toMatch(
        new RegExp(`^[0-9a-f]{1,16}, started, ${name}, ${peerUrl}, ${clientUrl}, false$`),
      );
    });
    expect(statuses.map((one: { Endpoint: string }) => one.Endpoint).sort()).toEqual(
      [...cluster.endpoints].sort(),
    );
    for (const { Status } of statuses) expect(Status.version).toBe('3.7.3');
    expect(health.match(/ is healthy: successfully committed proposal: took = /g)).toHaveLength(3);
    const values = hashes.map((one: { HashKV: { hash: number } }) => one.HashKV.hash);
    expect([values.length, new Set(values).size]).toEqual([3, 1]);
    expect(alarms).toBe('');
    expect(Object.keys(await json('alarm list'))).toEqual(['header']);
  });

  test('is defragmented and saved to a file', async () => {
    expect(await ctl('defrag')).toMatch(/^(Finished defragmenting etcd member\[.*\n){3}$/);
    const path = join(cluster.directory, 'saved.db');
    const saved = await ctl(`snapshot save ${path} --endpoints ${cluster.endpoints[0]}`);
    expect(saved).toMatch(/^Snapshot saved at .*\nServer version 3\.7\.\d\n$/);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(statSync(path).size).toBeGreaterThan(16_384);
    const status = await runBinnacle(['util', 'snapshot', 'status', path, '-w', 'fields']);
    expect(status.stdout).toMatch(
      /^"Hash" : \d+\n"Revision" : \d+\n"Keys" : \d+\n"Size" : \d+\n"Version" : 3\.7\.0\n$/,
    );
    const several = await run('snapshot save other.db');
    expect(several.code).toBe(128);
    expect(several.stderr).toContain('give --endpoints a single URL');
  });

  test('reports a downgrade in progress', async () => {
    const { clientUrl } = cluster.members[0]!;
    const caller = new Caller(clientUrl, cluster.clientTls);
    const change = (action: number) =>
      caller.unary(MaintenanceService.downgrade, { action, version: '3.6' });
    const line = `endpoint status --endpoints ${clientUrl}`;
    const views = () => Promise.all([ctl(line), ctl(`${line} -w fields`), json(line)]);
    await change(DowngradeAction.ENABLE);
    const [row, fields, [during]] = await views();
    await change(DowngradeAction.CANCEL);
    caller.close();
    expect(row).toMatch(/, 3\.6\.0, true\n$/);
    expect(fields).toContain('"DowngradeTargetVersion" : "3.6.0"\n"DowngradeEnabled" : true\n');
    expect(during.Status.downgradeInfo).toEqual({ enabled: true, targetVersion: '3.6.0' });
    const [rowAfter, , [after]] = await views();
    expect(rowAfter).toMatch(/, , false\n$/);
    expect(after.Status.downgradeInfo).toEqual({});
  });

  test('changes its leader', async () => {
    const ids = (await ctl('member list'))
      .trim()
      .split('\n')
      .map((line) => line.split(', ')[0]);
    const [{ Status }] = await json('endpoint status');
    const leader = (await ctl('endpoint status'))
      .trim()
      .split('\n')
      .map((line) => line.split(', '))
      .find((columns) => columns[8] === 'true')?.[1];
    const target = ids.find((id) => id !== leader);
    expect(await ctl(`move-leader ${target}`)).toBe(
      `Leadership transferred from ${leader} to ${target}\n`,
    );
    const [after] = await json('endpoint status');
    expect(after.Status.raftTerm).toBeGreaterThan(Status.raftTerm);
  });
});

test('errors are reported on standard error and in the exit status', async () => {
  const nobody = 'get a --endpoints https://127.0.0.1:1 --command-timeout 300ms';
  const cases: [string, number, string][] = [
    ['put --lease=77 x y', 1, 'Error: etcdserver: requested lease not found'],
    ['member remove abc', 1, 'Error: etcdserver: member not found'],
    ['member promote zz', 128, 'invalid member ID "zz"'],
    ['get', 128, 'get needs one or two arguments'],
    ['put a b -w xml', 4, 'simple, json, fields, protobuf, table'],
    ['put refused 1 -w table', 4, 'Error: this command has no table output'],
    ['get refused -w table', 4, 'Error: this command has no table output'],
    ['user list -w fields', 4, 'Error: this command has no fields output'],
    ['get a --print-value-only -w json', 128, '--print-value-only has no effect with -w'],
    ['check perf --load huge', 4, '--load=huge is not a known size'],
    ['watch a --', 128, 'nothing follows --'],
    ['get a --no-such-flag', 128, 'no-such-flag'],
    ['get a --cert=', 128, '--cert and --key must be used together'],
    ['txn surplus', 128, 'txn'],
    ['sail', 1, 'Error: unknown command "sail" for "binnacle ctl"'],
    [nobody, 1, 'ECONNREFUSED'],
    ['defrag --endpoints https://127.0.0.1:1 --command-timeout 300ms', 1, 'ECONNREFUSED'],
    ['endpoint health --endpoints https://127.0.0.1:1 --command-timeout 300ms', 1, 'is unhealthy'],
  ];
  const outcomes = await Promise.all(cases.map(([line]) => run(line)));
  outcomes.forEach(({ code, stdout, stderr }, i) => {
    const [line, exitCode, message] = cases[i]!;
    expect({ line, code, stdout }).toEqual({ line, code: exitCode, stdout: '' });
    expect(stderr).toContain(message);
  });
});
