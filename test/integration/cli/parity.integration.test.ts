// Compares `binnacle ctl` with etcdctl: the same commands must give the same output and exit
// status. If etcd is built, binnacle ctl talks to etcd, and etcdctl to a Binnacle member.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { runProgram } from '../../../node/src/tools/terminal/commands.ts';
import { CTL } from '../../../node/src/tools/cli/ctl.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/oracle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const etcdctl = oracle('etcdctl');
const etcd = oracle('etcd');
if (etcdctl === undefined || etcd === undefined)
  console.warn(`skipped: etcd or etcdctl is not there (test/conformance/build-oracles.sh)`);

interface Side {
  readonly isOurs: boolean;
  readonly cluster: TestCluster;
  /** The last lease granted, which replaces `LEASE` in a command. */
  lease: string;
}

let sides: Side[] = [];

beforeAll(async () => {
  if (etcdctl === undefined || etcd === undefined) return;
  const startTimeoutMs = 50_000;
  const launch = () => ({ command: ['sh', '-c', `exec ${etcd} "$@"`] });
  const [member, other] = await Promise.all([
    startCluster({ startTimeoutMs }),
    startCluster({ startTimeoutMs, place: () => ({ launch }) }),
  ]);
  sides = [
    { isOurs: false, cluster: member, lease: '' },
    { isOurs: true, cluster: other, lease: '' },
  ];
});
afterAll(() => Promise.all(sides.map(({ cluster }) => cluster.stop())));

interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  /** Whether anything was written to standard error. The wording may differ. */
  readonly complains: boolean;
}

/** Runs binnacle ctl in this process, because starting it a hundred times would take minutes. */
async function run(side: Side, line: string, input: string): Promise<Outcome> {
  const words = line.split(' ').map((word) => (word === 'LEASE' ? side.lease : word));
  const { code, stdout, stderr } = await (side.isOurs ? runHere : runThere)(side, words, input);
  side.lease = /^lease ([0-9a-f]{16}) granted/.exec(stdout)?.[1] ?? side.lease;
  return { code, stdout: comparable(stdout, side), complains: code !== 0 && stderr !== '' };
}

interface Output {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

async function runThere(
  { cluster }: Side,
  words: readonly string[],
  input: string,
): Promise<Output> {
  const child = spawn(etcdctl!, words, {
    env: { ...process.env, ETCDCTL_ENDPOINTS: cluster.endpoints[0] },
  });
  child.stdin.on('error', () => undefined);
  child.stdin.end(input);
  const [stdout, stderr, [code]] = await Promise.all([
    buffer(child.stdout),
    buffer(child.stderr),
    once(child, 'close') as Promise<[number | null]>,
  ]);
  return { code, stdout: stdout.toString('latin1'), stderr: stderr.toString('latin1') };
}

const runHere = ({ cluster }: Side, words: readonly string[], input: string): Promise<Output> => {
  const command = startHere(cluster, words);
  command.input.end(input);
  return command.ended;
};

/** Only one can run at a time, because it takes over this process's standard streams. */
function startHere(cluster: TestCluster, words: readonly string[]) {
  const written = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const textOf = (name: 'stdout' | 'stderr') => Buffer.concat(written[name]).toString('latin1');
  for (const name of ['stdout', 'stderr'] as const)
    vi.spyOn(process[name], 'write').mockImplementation((chunk) => {
      written[name].push(Buffer.from(chunk as Uint8Array));
      return true;
    });
  const input = new PassThrough();
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as unknown as typeof process.stdin);
  process.exitCode = 0;
  const line = ['--endpoints', cluster.endpoints[0]!, ...words];
  const ended = runProgram(CTL, line).then(() => {
    const code = Number(process.exitCode);
    process.exitCode = undefined;
    vi.restoreAllMocks();
    return { code, stdout: textOf('stdout'), stderr: textOf('stderr') };
  });
  const interrupt = (): boolean => process.emit('SIGINT', 'SIGINT');
  return { input, ended, interrupt, stdout: () => textOf('stdout') };
}

/** Removes what differs between clusters: IDs, ports, sizes and times. */
function comparable(stdout: string, { cluster }: Side): string {
  const urls = cluster.members.flatMap(({ clientUrl, peerUrl }) => [clientUrl, peerUrl]);
  return urls
    .reduce((text, url) => text.replaceAll(url, 'URL'), stdout)
    .replaceAll(/("\w*(id|leader|index|term|hash|size\w*)" ?: ?"?)[0-9a-f]+/gi, '$1N')
    .replaceAll(/\b[0-9a-f]{10,16}\b/g, 'ID')
    .replaceAll(/(took"?( =| ?:)? ?"?)[\d.]+(µ|Â|m|\W)*s/gi, '$1TIME')
    .replaceAll(/(â\x94\x80)+/g, '-') // table rules, whose width depends on the IDs
    .replaceAll(/ +/g, ' ')
    .replaceAll(/remaining\(\d+s\)|"(ttl|TTL)" ?: ?\d+/g, 'TTL');
}

/** The commands of each scenario, in order. Text after `<` is the standard input. */
const STORIES: Readonly<Record<string, readonly string[]>> = {
  keys: [
    'put p/a 1',
    'put p/a 2 --prev-kv -w json',
    'put p/b <from standard input',
    'get p/ --prefix',
    'get p/ --prefix -w json --limit=1',
    'get p/a -w fields',
    'get p/ --prefix --stream -w json',
    'get p/ --prefix --stream',
    'get p/a p/c --order=DESCEND --keys-only',
    'get p/a --sort-by=size',
    'get p/a --consistency=x',
    'get p/a --count-only -w fields',
    'get p/a --print-value-only -w json',
    'get p/a -w table',
    'get p/a -w yaml',
    'del p/ --prefix --prev-kv -w fields',
    'txn -w json <\nput p/t 1\nget p/t\ndel p/t\n\n\n',
    'txn -w fields <val("p/t") = "1"\n\n\nget p/t\n\n',
    'txn <mod("p/t") = 1\n\n\n\n',
    'compaction 3',
    'watch p/ --prefix --rev=1',
  ],
  spellings: [
    'put s/a 1 --prev-kv=T',
    'put s/b 2 --lease=0',
    'get s/ --prefix=1 --limit=0x1 --order=descend --sort-by=key',
    'get s/ --prefix --limit=+1 --command-timeout=1m30s -w=simple',
    'get s/ --prefix --limit 9223372036854775807 --max-mod-rev=1_000 -wsimple',
    'get s/ --prefix --limit=-1 --keepalive-time=0 --dial-timeout=.5s',
    'get s/a --max-recv-bytes=2147483647 --max-request-bytes=010000',
    'lease grant +100',
    'compaction +3 --physical=t',
    'lease timetolive 7B',
    'lease timetolive +7b',
  ],
  leases: [
    'lease grant 100',
    'put l 1 --lease LEASE',
    'lease timetolive LEASE --keys -w json',
    'lease timetolive LEASE --keys -w fields',
    'lease keep-alive --once LEASE -w json',
    'lease list -w json',
    'lease revoke LEASE -w fields',
    'lease keep-alive --once 7b',
    'lease keep-alive 7b',
    'lease timetolive 7b',
  ],
  'users and roles': [
    'user add alice:secret -w fields',
    'user list -w json',
    'user get nobody',
    'role add reader',
    'role grant-permission reader read a/ --prefix -w json',
    'role grant-permission reader readwrite b --from-key',
    'role get reader',
    'role get reader -w json',
    'role get reader -w fields',
    'role list -w fields',
    'user grant-role alice reader',
    'user get alice --detail',
    'user get alice -w fields',
    'role revoke-permission reader b --from-key',
    'auth status -w json',
  ],
  cluster: [
    'member list -w table',
    'member list -w json --hex',
    'member add x',
    'endpoint status -w fields',
    'endpoint health -w json',
    'endpoint hashkv -w protobuf',
    'alarm list -w fields',
    'downgrade validate 3.6',
    'downgrade validate 3.5',
    'downgrade cancel',
    'lock name -- sh -c exit\t7',
  ],
};

describe.skipIf(etcdctl === undefined || etcd === undefined)('as etcdctl', () => {
  test.each(Object.entries(STORIES))('%s', async (_, lines) => {
    for (const written of lines) {
      const [line = '', input = ''] = written.split(' <');
      const [theirs, ours] = await Promise.all(sides.map((side) => run(side, line, input)));
      expect({ line, ...ours }).toEqual({ line, ...theirs });
    }
  });
});

describe.skipIf(etcdctl === undefined || etcd === undefined)('together with etcdctl', () => {
  const member = (): TestCluster => sides[0]!.cluster;
  const start = (words: readonly string[], cluster = member()) => {
    const env = { ...process.env, ETCDCTL_ENDPOINTS: cluster.endpoints[0] };
    const child = spawn(etcdctl!, words, { env });
    let stdout = '';
    child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
    return { stdout: () => stdout, end: () => child.kill('SIGKILL'), ended: once(child, 'close') };
  };
  const theirs = async (...words: string[]): Promise<string> => {
    const command = start(words);
    await command.ended;
    return command.stdout();
  };
  const WAIT_MS = 60_000;

  test('a lock is held by one of them at a time', async () => {
    const ours = startHere(member(), ['lock', 'both']);
    await eventually('our lock', () => /^both\/[0-9a-f]+\n\n$/.test(ours.stdout()), WAIT_MS);
    const other = start(['lock', 'both']);
    const waits = async () => (await theirs('get', 'both/', '--prefix')).match(/^both/gm)?.length;
    await eventually('the other to wait', async () => (await waits()) === 2, WAIT_MS);
    expect(other.stdout()).toBe('');
    ours.interrupt();
    expect(await ours.ended).toMatchObject({ code: 0, stderr: '' });
    await eventually('the other lock', () => other.stdout().startsWith('both/'), WAIT_MS);
    other.end();
  });

  test('an election reports its leader, which resigns when interrupted', async () => {
    const listener = start(['elect', '-l', 'office']);
    const ours = startHere(member(), ['elect', 'office', 'captain']);
    await eventually('the news', () => listener.stdout().endsWith('\ncaptain\n'), WAIT_MS);
    await eventually('our news', () => ours.stdout() === listener.stdout(), WAIT_MS);
    ours.interrupt();
    expect(await ours.ended).toMatchObject({ code: 0, stderr: '' });
    expect(await theirs('get', 'office/', '--prefix')).toBe('');
    listener.end();
  });

  test('interactive watches start line by line', async () => {
    const ours = startHere(member(), ['watch', '-i']);
    const { header } = JSON.parse(await theirs('put', 'w/1', 'one', '-w', 'json'));
    ours.input.write(`watch --rev=${header.revision} w/1\nsail\nwatch w/ --prefix --rev=1 w/9\n`);
    await eventually('the event', () => ours.stdout() === 'PUT\nw/1\none\n', WAIT_MS);
    ours.input.write('progress\n');
    await eventually('progress', () => /\nprogress notify: \d+\n/.test(ours.stdout()), WAIT_MS);
    ours.input.end();
    const { code, stderr } = await ours.ended;
    expect(code).toBe(3);
    expect(stderr).toMatch(/^Ignored "sail.*\nIgnored "watch w\/.*\nError: .*\(EOF\).*\n$/);
  });

  test('a mirror copies existing keys and follows changes', async () => {
    for (const key of ['m/a', 'm/b']) await theirs('put', key, `of ${key}`);
    const { cluster: destination } = sides[1]!;
    const flags = ['--prefix', 'm/', '--dest-prefix', 'copy/'];
    const ours = startHere(member(), ['make-mirror', destination.endpoints[0]!, ...flags]);
    const copies = async (): Promise<string> => {
      const command = start(['get', 'copy/', '--prefix'], destination);
      await command.ended;
      return command.stdout();
    };
    const all = 'copy/a\nof m/a\ncopy/b\nof m/b\n';
    await eventually('the copies', async () => (await copies()) === all, WAIT_MS);
    await theirs('put', 'm/c', 'later');
    await theirs('del', 'm/a');
    const changed = 'copy/b\nof m/b\ncopy/c\nlater\n';
    await eventually('the changes', async () => (await copies()) === changed, WAIT_MS);
    ours.interrupt();
    const stderr = expect.stringMatching(/^To resume, .* --rev=\d+, .*\n$/);
    expect(await ours.ended).toMatchObject({ code: 0, stderr });
  });
});
