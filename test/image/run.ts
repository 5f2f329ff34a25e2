/**
 * Builds the image for both architectures, inspects it, and runs it as PID 1 with a read-only root,
 * a non-root user and no capabilities. Then tests the release.
 *
 *   run.ts --base IMAGE [--twice]
 *
 * --twice builds the release again and compares all bytes, which takes several more minutes.
 * Requires root, buildah with runc or crun, and the tools of test/conformance.
 */
import assert from 'node:assert/strict';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { arch } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { readImageArchive } from '../../images/archive.ts';
import {
  removeScratchDirectories,
  repositoryDirectory,
  scratchDirectory,
} from '../support/paths.ts';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { run } from '../support/process.ts';
import { Report } from '../support/report.ts';
import { Image, type Container } from './container.ts';
import { testBitnamiContents, testContents, testDropInContents } from './contents.ts';
import { testRelease } from './release.ts';

const BUILD_TIMEOUT_MS = 10 * 60_000;
const OWN = arch() === 'arm64' ? 'arm64' : 'amd64';
/** Any time other than the build time. */
const EPOCH_SECONDS = 1_700_000_000;

const options = parseArgs({
  options: { base: { type: 'string' }, twice: { type: 'boolean', default: false } },
}).values;
const report = new Report();
await report.part('the image', async () => {
  const directory = scratchDirectory('image');
  const base = options.base ?? assert.fail('--base is required');
  let output = '';
  const built = await report.test('it is built for both architectures', async () => {
    output = await buildImages(base, join(directory, 'image.tar'), [
      '--tag',
      'binnacle:image-test',
    ]);
    output += await buildImages(base, join(directory, 'etcd.tar'), ['--etcd']);
    output += await buildImages(base, join(directory, 'bitnami.tar'), ['--bitnami']);
  });
  if (!built) return;
  console.log(output.match(/^.*compressed.*$/gm)?.join('\n'));
  for (const architecture of ['amd64', 'arm64']) {
    const archive = readImageArchive(join(directory, `image-${architecture}.tar`));
    await testContents(report, archive, architecture, EPOCH_SECONDS);
    const dropIn = readImageArchive(join(directory, `etcd-${architecture}.tar`));
    await testDropInContents(report, dropIn, archive);
    const bitnami = readImageArchive(join(directory, `bitnami-${architecture}.tar`));
    await testBitnamiContents(report, bitnami, dropIn);
  }
  await testRelease(report, {
    directory,
    archives: ['amd64', 'arm64'].map((each) => join(directory, `image-${each}.tar`)),
    etcdArchives: ['amd64', 'arm64'].map((each) => join(directory, `etcd-${each}.tar`)),
    bitnamiArchives: ['amd64', 'arm64'].map((each) => join(directory, `bitnami-${each}.tar`)),
    build: ['--tool', 'buildah', '--isolation', 'chroot', '--base', base],
    epochSeconds: EPOCH_SECONDS,
    twice: options.twice,
  });
  await testRunning(
    await Image.unpack(
      readImageArchive(join(directory, `image-${OWN}.tar`)),
      join(directory, 'run'),
    ),
  );
});
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

async function buildImages(base: string, archive: string, flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(
    'npm',
    ['run', '--silent', 'image', '--', '--tool', 'buildah', '--isolation', 'chroot'].concat(
      ['--base', base, '--platform', 'linux/amd64,linux/arm64'],
      [...flags, '--output', archive],
    ),
    {
      cwd: repositoryDirectory,
      timeoutMs: BUILD_TIMEOUT_MS,
      env: { SOURCE_DATE_EPOCH: `${EPOCH_SECONDS}` },
    },
  );
  assert.equal(code, 0, `${stdout.slice(-2_000)}${stderr.slice(-4_000)}`);
  return stdout;
}

/** Containers of the image, all with one volume. */
async function testRunning(image: Image): Promise<void> {
  const volume = image.volume('volume');
  await report.test('--version ends well, and says which', async () => {
    const container = image.start(['--version'], volume);
    assert.equal(await container.child.ended(), 0);
    assert.match(container.child.output, /^Binnacle Version: \d+\.\d+\.\d+$/m);
  });
  await report.test('binnacle up says why it is not there', async () => {
    assert.equal(await image.start(['up'], volume).child.ended(), 2);
  });
  await testMember(image, volume);
  await report.test('SIGTERM ends a command that does not handle it', async () => {
    const { server, port } = await listen();
    // It accepts connections but never responds.
    const connected = new Promise((resolve) => server.once('connection', resolve));
    const args = ['ctl', '--endpoints', `127.0.0.1:${port}`, '--command-timeout', '60s'];
    const endless = image.start([...args, 'get', 'a'], volume);
    await connected;
    const { code, tookMs } = await endless.stop('TERM');
    server.close();
    assert.equal(code, 143);
    assert.ok(tookMs < 2_000, `${tookMs} ms`);
  });
}

async function testMember(image: Image, volume: string): Promise<void> {
  const [client, peer] = await freePorts(2);
  const endpoint = `127.0.0.1:${client}`;
  const peerUrl = `http://127.0.0.1:${peer}`;
  const clientUrl = `http://${endpoint}`;
  const startMember = (...flags: string[]): Container =>
    image.start(
      ['--data-dir', '/var/lib/binnacle/data', '--initial-cluster', `default=${peerUrl}`].concat(
        ['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
        ['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
        flags,
      ),
      volume,
    );
  const ctl = async (container: Container, ...args: string[]): Promise<string> => {
    const command = ['binnacle', 'ctl', '--endpoints', endpoint, ...args];
    const { code, stdout, stderr } = await container.exec(...command);
    assert.equal(code, 0, stderr);
    return stdout;
  };

  const member = startMember();
  await report.test('a member serves as process 1, and `binnacle ctl` runs beside it', async () => {
    await eventually('the member serves', () => ctl(member, 'put', 'here', 'stays'), 20_000);
    assert.equal(await ctl(member, 'get', 'here'), 'here\nstays\n');
    assert.equal(await statusOf(member, 'Uid'), '65532 65532 65532 65532');
    assert.equal(await statusOf(member, 'CapEff'), '0000000000000000');
  });
  await report.test('there is no shell to run', async () => {
    const { code, stderr } = await member.exec('sh', '-c', 'true');
    assert.notEqual(code, 0);
    assert.match(stderr, /executable file not found|No such file/i);
  });
  await report.test('SIGTERM ends the member with 0, at once', async () => {
    const { code, tookMs } = await member.stop('TERM');
    assert.equal(code, 0);
    assert.ok(tookMs < 3_000, `${tookMs} ms`);
  });
  const next = startMember('--enable-pprof');
  await report.test('the next container goes on from the volume', async () => {
    const value = await eventually('it serves', () => ctl(next, 'get', 'here'), 20_000);
    assert.equal(value, 'here\nstays\n');
  });
  const call = async (path: string, body: object): Promise<unknown> => {
    const request = { method: 'POST', body: JSON.stringify(body) };
    return (await fetch(`${clientUrl}/v3/${path}`, request)).json();
  };
  await report.test('it answers JSON, and a thread hashes passwords', async () => {
    const range = await call('kv/range', { key: btoa('here'), count_only: true });
    assert.partialDeepStrictEqual(range, { count: '1' });
    const added = await call('auth/user/add', { name: 'a', password: 'secret' });
    assert.partialDeepStrictEqual(added, { header: {} });
  });
  await report.test('profiles name the sources', async () => {
    let isDone = false;
    const url = `${clientUrl}/debug/pprof/profile?seconds=1`;
    const asked = fetch(url).finally(() => (isDone = true));
    // An idle member has nothing to show.
    while (!isDone) await call('kv/range', { key: btoa('here') });
    const profile = gunzipSync(await (await asked).arrayBuffer()).toString('latin1');
    assert.ok(/node\/src\/store\/rpc\/[\w/-]+\.ts/.test(profile), 'none of our sources is in it');
  });
  await report.test('a backup is verified in a member of its own', async () => {
    const command = ['binnacle', 'backup', 'run', '/var/lib/binnacle/backups'];
    const { code, stdout, stderr } = await next.exec(...command, '--endpoints', endpoint);
    assert.equal(code, 0, `${stdout}${stderr}`);
  });
  assert.equal((await next.stop('TERM')).code, 0);
}

/** A line of /proc/1/status inside of the container. */
async function statusOf(container: Container, field: string): Promise<string> {
  const print = `process.stdout.write(require('node:fs').readFileSync('/proc/1/status', 'utf8'))`;
  const { stdout } = await container.exec('node', '-e', print);
  const line = stdout.split('\n').find((text) => text.startsWith(`${field}:`));
  return (line ?? '').split(/\s+/).slice(1).join(' ').trim();
}

function listen(): Promise<{ server: Server; port: number }> {
  return new Promise((resolve) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo; // of a TCP server that listens
      resolve({ server, port });
    });
  });
}
