// `create.ts FORMAT` installs the release of that format version, and saves what it stores as a
// fixture. Run it once after a release. Never recreate a fixture to make a test pass.
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startCluster } from '../../support/cluster.ts';
import {
  removeScratchDirectories,
  repositoryDirectory,
  scratchDirectory,
} from '../../support/paths.ts';
import { dump, fill } from './content.ts';
import { COMMITS, pack, ROOT, SINCE, siteOf, type Expected } from './fixture.ts';

const WAIT_MS = 180_000;
const KEY = '--encryption-key-file=key';

const format = Number(process.argv[2]);
const commit = COMMITS[format - 1];
if (commit === undefined) throw new Error(`usage: create.ts FORMAT, from 1 to ${COMMITS.length}`);
const install = join(repositoryDirectory, 'test/compat/install.sh');
const checkout = execFileSync(install, [commit], { encoding: 'utf8' }).trim();
const binary = join(checkout, 'node_modules/.bin/binnacle');
process.env['PATH'] = `${checkout}/node_modules/.bin:${process.env['PATH']}`;
// Relative paths keep this machine's directories out of the fixture.
const directory = scratchDirectory('fixture');
process.chdir(directory);

const released = (args: readonly string[], cwd = '.'): string =>
  execFileSync(binary, args, { cwd, encoding: 'utf8' });

async function start(dataDir: string, flags: readonly string[] = []) {
  const place = () => ({ dataDir, launch: () => ({ binary }) });
  const cluster = await startCluster({ flags, place, startTimeoutMs: WAIT_MS });
  const member = cluster.member(0);
  const connect = (login = {}) =>
    new Client({ endpoints: cluster.endpoints, timeoutMs: WAIT_MS, ...login });
  return { cluster, member, connect, [Symbol.asyncDispose]: () => cluster.stop() };
}

/** Runs the archiver until it logs `text`. It uploads the rest of the log when it stops. */
async function archive(access: readonly string[], text: string): Promise<void> {
  const flags = ['--interval=100ms', '--skip-verify'];
  // Encrypted data takes most of a fixture's size.
  if (format >= SINCE.compression) flags.push(KEY, '--compression=zstd');
  else if (format === SINCE.archive) flags.push(KEY);
  const archiver = spawn(binary, ['archive', 'archive', ...access, ...flags]);
  const exited = once(archiver, 'exit');
  let log = '';
  archiver.stderr.on('data', (chunk) => (log += String(chunk)));
  await eventually(text, () => log.includes(text), WAIT_MS).finally(() => archiver.kill());
  await exited;
}

function backUp(access: readonly string[]): string[] {
  const kinds = [[], [KEY], ...(format >= SINCE.compression ? [[KEY, '--compression=zstd']] : [])];
  for (const flags of kinds) released(['backup', 'run', 'backups', ...access, ...flags]);
  const manifests = fs.readdirSync('backups').filter((name) => /^\d.*\.json$/.test(name));
  const names = manifests.map((name) => name.replace('.json', ''));
  return names.sort().reverse();
}

/** `member`, `backups`, `archive` and `audit`. */
async function storeMember(): Promise<Expected> {
  const flags = ['--bcrypt-cost=4', '--snapshot-count=10', '--backend-batch-interval=1h'];
  if (format >= SINCE.checksums) flags.push('--data-check');
  if (format >= SINCE.audit) {
    fs.mkdirSync('audit');
    flags.push('--audit-log-path=audit/audit.log', '--audit-log-mode=blocking');
  }
  await using site = await start('member', flags);
  const { member } = site;
  const endpoints = `--endpoints=${member.clientUrl}`;
  const access = [endpoints, `--user=${ROOT.user}:${ROOT.password}`];
  fs.writeFileSync('key', randomBytes(32).toString('hex'));
  if (format >= SINCE.archive) await archive([endpoints], 'saved base backup');
  if (format >= SINCE.limits) released(['limits', 'set', 'prefix', 'jobs/', '--keys=1', endpoints]);
  {
    using anonymous = site.connect();
    await fill(anonymous);
  }
  await member.restart();
  await site.cluster.untilHealthy(WAIT_MS);
  using client = site.connect(ROOT);
  await client.maintenance.defragment(member.clientUrl);
  const backedUp = await dump(client, member.clientUrl);
  const backups = backUp(access);
  // The kill leaves the last writes only in the log, so it must be replayed.
  for (const value of ['first', 'second']) await client.put('late', value);
  const archived = await dump(client, member.clientUrl);
  if (format >= SINCE.archive) await archive(access, 'continuing timeline');
  await client.put('late', 'third');
  const last = await dump(client, member.clientUrl);
  await member.kill();
  return {
    member: last,
    backedUp,
    backups,
    ...(format >= SINCE.archive && { archived }),
    ...(format >= SINCE.audit && { audit: released(['audit', 'print', 'audit']) }),
  };
}

/** `local`: the directory of `binnacle up`. Its address is immutable, so each has its own. */
function storeLocalCluster(): void {
  const permissions = [{ prefix: '/shop/', access: 'readwrite' }];
  const config = {
    members: 1,
    local: { host: `127.0.61.${format}`, clientPort: 12379, peerPort: 12380 },
    ...(format >= SINCE.clients && { clients: { shop: { permissions, limits: { keys: 2 } } } }),
  };
  fs.mkdirSync('local');
  fs.writeFileSync('local/cluster.yaml', JSON.stringify(config));
  try {
    released(['up', '--detach'], 'local');
    const tls = ['--cacert=ca.crt', '--cert=client.crt', '--key=client.key'];
    const access = [`--endpoints=https://${config.local.host}:12379`, '--command-timeout=60s'];
    released(['ctl', ...access, ...tls, 'put', '/shop/1', 'stored'], 'local/.binnacle/pki');
  } finally {
    released(['up', '--stop'], 'local');
  }
  // They have absolute paths, and a start creates them again.
  for (const path of fs.globSync('local/.binnacle/{logs,clients/*/ETCDCTL_{CACERT,CERT,KEY}}'))
    fs.rmSync(path, { recursive: true });
}

/** `checkpointed`: only a database of 128 MiB has an index checkpoint. */
async function storeCheckpoint(): Promise<string[]> {
  await using site = await start('checkpointed');
  using client = site.connect();
  for (let i = 0; i < 135; i++) await client.put('large', Buffer.alloc(1024 * 1024));
  await client.put('large', 'no longer');
  await eventually('a checkpoint', () => fs.existsSync('checkpointed/member/checkpoint'), WAIT_MS);
  return await dump(client, site.member.clientUrl);
}

/** `joining`: a member that was killed before it caught up. */
async function storeJoin(): Promise<string[]> {
  await using site = await start(scratchDirectory('fixture-peer'));
  using client = site.connect();
  const joining = await site.cluster.join('m2');
  await client.cluster.addLearner([joining.peerUrl]);
  const { members } = await client.cluster.list();
  const initial = `m1=${site.member.peerUrl},m2=${joining.peerUrl}`;
  const child = spawn(binary, [
    ...['--name=m2', '--data-dir=joining', '--initial-cluster-state=existing'],
    ...[`--initial-cluster=${initial}`, `--initial-advertise-peer-urls=${joining.peerUrl}`],
    ...[`--listen-peer-urls=${joining.peerUrl}`, `--listen-client-urls=${joining.clientUrl}`],
    `--advertise-client-urls=${joining.clientUrl}`,
  ]);
  // The file exists only briefly, so this does not yield.
  const deadlineMs = Date.now() + WAIT_MS;
  while (!fs.existsSync('joining/member/joined') && Date.now() < deadlineMs);
  child.kill('SIGKILL');
  await once(child, 'exit');
  fs.accessSync('joining/member/joined');
  return members.map(({ id }) => String(id)).sort();
}

/** `east`, which has stepped down, and `west`, its standby, which has not been promoted. */
async function storeSites(): Promise<string[]> {
  const destination = { kind: 'directory', path: '../archive-east' };
  const configure = (name: 'east' | 'west', settings: object) => {
    const { local } = siteOf(format, name);
    const config = { name, members: 1, tls: { mode: 'plain' }, local, ...settings };
    fs.mkdirSync(name, { recursive: true });
    fs.writeFileSync(`${name}/cluster.yaml`, JSON.stringify(config));
  };
  const backup = { continuous: true, destination };
  configure('east', { backup });
  configure('west', { standby: { from: { destination, cluster: 'east' } } });
  using stack = new DisposableStack();
  stack.defer(() => {
    for (const path of fs.globSync('{east,west}/.binnacle/logs'))
      fs.rmSync(path, { recursive: true });
  });
  for (const name of ['east', 'west']) {
    stack.defer(() => released(['stop'], name));
    released(['up', '--detach'], name);
  }
  const { endpoint } = siteOf(format, 'east');
  using client = new Client({ endpoints: [endpoint], timeoutMs: WAIT_MS });
  const { id } = await client.leases.grant(1_000_000_000);
  await client.put('moved', 'with its lease', { lease: id });
  const lines = await dump(client, endpoint);
  configure('east', { backup, standby: { stepDownFor: 'west' } });
  const isReady = async () => {
    const response = await fetch(`${siteOf(format, 'west').endpoint}/binnacle/states`);
    return (await response.text()).includes('"steppedDownFor":"west"');
  };
  await eventually('the standby to apply the step-down', isReady, WAIT_MS);
  return lines;
}

/** `pods`: the files of a kubeadm node. */
function storeStaticPods(): void {
  const destination = { kind: 'directory', path: '/mnt/backups' };
  const backup = { enabled: true, continuous: true, destination };
  fs.writeFileSync('node.yaml', JSON.stringify({ backup }));
  released(['static-pods', 'node.yaml', '--image=example.com/etcd:3.7.0', '--output=pods']);
}

const expected = await storeMember();
storeLocalCluster();
if (format >= SINCE.staticPods) storeStaticPods();
// It is slow to open, so only one fixture has it.
if (format === SINCE.checkpoint) expected.checkpointed = await storeCheckpoint();
if (format >= SINCE.joined) expected.joined = await storeJoin();
if (format >= SINCE.standby) expected.steppedDown = await storeSites();
fs.writeFileSync('expected.json', JSON.stringify(expected, undefined, 2));
await pack(format, directory);
removeScratchDirectories();
