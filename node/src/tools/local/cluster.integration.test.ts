// A local cluster with real processes: start, status, a killed member, scaling, stop and restart.
import { execFile, type ExecFileException } from 'node:child_process';
import * as fs from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { variants } from '../../foundation/platform/testing/variants.ts';
import { z } from 'zod';
import { Client } from '../../foundation/client/index.ts';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { Paths, SERVER } from './paths.ts';
import { isAlive } from './run-file.ts';
import { newMember, readState, writeState, type ClusterState } from './state.ts';
import { freePortRange } from '../../foundation/platform/testing/ports.ts';

const statusSchema = z.object({
  endpoints: z.array(z.string()),
  // A cluster without TLS has none.
  caFile: z.string().catch(''),
  certFile: z.string().catch(''),
  keyFile: z.string().catch(''),
  members: z.array(
    z.object({
      name: z.string(),
      id: z.string().nullable(),
      role: z.string(),
      pid: z.int().nullable(),
      clientUrl: z.string(),
      peerUrl: z.string(),
      dataDir: z.string(),
      revision: z.int().nullable(),
      dbSize: z.int().nullable(),
    }),
  ),
});
type Status = z.output<typeof statusSchema>;

interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

let directory: string;
let clientPort: number;

function up(...args: string[]): Promise<Outcome> {
  return new Promise((resolve) => {
    execFile(
      process.env['BINNACLE_BIN'] ?? SERVER,
      ['up', ...args],
      { cwd: directory },
      (error: ExecFileException | null, stdout, stderr) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? -1), stdout, stderr }),
    );
  });
}

async function status(): Promise<Status> {
  return statusSchema.parse(JSON.parse((await up('--status', '--json')).stdout));
}

/** Waits until the status is as wanted. */
function until(what: string, isReached: (now: Status) => boolean): Promise<Status> {
  const probe = async () => {
    const now = await status();
    if (isReached(now)) return now;
    throw new Error(`${JSON.stringify(now.members, undefined, 1)}\n${supervisorLog()}`);
  };
  return eventually(what, probe, 100_000);
}

function supervisorLog(): string {
  return fs.readFileSync(join(directory, '.binnacle/logs/supervisor.log'), 'utf8');
}

const isHealthy = (now: Status, count: number) =>
  now.members.length === count &&
  now.members.filter((each) => each.role === 'leader').length === 1 &&
  now.members.filter((each) => each.role === 'follower').length === count - 1;

function writeConfig(members: number): void {
  const text = `members: ${members}\nlocal:\n  clientPort: ${clientPort}\n  peerPort: ${clientPort + 1}\n`;
  fs.writeFileSync(join(directory, 'cluster.yaml'), text);
}

/** Restarts the cluster with an edited state.json, as if a change had been interrupted. */
async function startFrom(change: (state: ClusterState) => void, desired: number): Promise<void> {
  await up('--stop');
  const paths = new Paths(directory);
  const state = readState(paths)!;
  change(state);
  writeState(paths, state);
  writeConfig(desired);
  expect(await up('--detach')).toMatchObject({ code: 0, stderr: '' });
}

beforeAll(async () => {
  directory = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'binnacle up ')));
  clientPort = await freePortRange(42);
  writeConfig(3);
});
afterAll(async () => {
  await up('--stop');
  fs.rmSync(directory, { recursive: true });
});

it('fails on a port that is in use, before creating anything', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(clientPort + 10, '127.0.0.1', resolve));
  const outcome = await up();
  server.close();
  expect(outcome.code).toBe(1);
  expect(outcome.stderr).toContain(`Port ${clientPort + 10} is already in use: m2`);
  expect(outcome.stderr).toContain(`local.clientPort in cluster.yaml, ${clientPort}, plus 10`);
  expect(fs.existsSync(join(directory, '.binnacle/members'))).toBe(false);
});

it('reports that there is no cluster before the first start', async () => {
  expect(await up('--status')).toMatchObject({ code: 1, stdout: '' });
  expect((await up('--stop')).stdout).toBe('Nothing is running.\n');
});

it('starts in the background, and shows what runs', async () => {
  const outcome = await up('--detach');
  expect(outcome.stderr).toBe('');
  expect(outcome.code).toBe(0);
  expect(outcome.stdout).toContain('export ETCDCTL_ENDPOINTS=https://127.0.0.1:');
  const now = await status();
  expect(isHealthy(now, 3)).toBe(true);
  expect(now.members.map((each) => each.clientUrl)).toEqual(now.endpoints);
  for (const file of [now.caFile, now.certFile, now.keyFile])
    expect(fs.existsSync(file)).toBe(true);
  for (const member of now.members) {
    expect(isAlive(member.pid!)).toBe(true);
    expect(member.id).toMatch(/^[0-9a-f]{1,16}$/);
    expect(fs.existsSync(member.dataDir)).toBe(true);
    expect(member.revision).toBe(1);
    expect(member.dbSize).toBeGreaterThan(0);
  }
  expect((await up('--status')).stdout).toContain('3 of 3 members up');
});

it('does not run twice', async () => {
  const outcome = await up('--detach');
  expect(outcome.code).toBe(1);
  expect(outcome.stderr).toMatch(/already running.*binnacle up --stop/);
});

it('restarts a killed member', async () => {
  const victim = (await status()).members.find((each) => each.role === 'leader')!;
  process.kill(victim.pid!, 'SIGKILL');
  const now = await until('new process', (each) => {
    const again = each.members.find((member) => member.name === victim.name);
    return isHealthy(each, 3) && again?.pid !== victim.pid;
  });
  expect(now.members.find((each) => each.name === victim.name)?.id).toBe(victim.id);
  expect(supervisorLog()).toContain(`${victim.name} was killed by SIGKILL; restarting in 0.5 s`);
});

it('rebuilds a member whose database is corrupt', async () => {
  const { endpoints, caFile, certFile, keyFile, members } = await status();
  const { dataDir, clientUrl: endpoint } = members[1]!;
  const database = join(dataDir, 'member/snap/db');
  const client = new Client({ endpoints, tls: { caFile, certFile, keyFile } });
  await client.put('account', 'balance=1000');
  while (!fs.readFileSync(database).includes('balance=1000')) await sleep(100);
  client.close();
  await up('--stop');
  const damaged = fs.readFileSync(database, 'latin1').replaceAll('balance=1000', 'balance=9000');
  expect(damaged.includes('balance=9000')).toBe(true);
  fs.writeFileSync(database, damaged, 'latin1');
  expect((await up('--detach')).code).toBe(0);
  const isKept = () => fs.readdirSync(join(dataDir, 'member')).some((one) => /^corrupt-/.test(one));
  await until('rebuild', (now) => isKept() && isHealthy(now, 3));
  const again = new Client({ endpoints, tls: { caFile, certFile, keyFile } });
  const found = await again.get('account', { endpoint, serializable: true });
  again.close();
  expect(found?.text()).toBe('balance=1000');
}, 180_000);

it('shows why a member with a reverted disk waits, and how to continue', async () => {
  const { endpoints, caFile, certFile, keyFile, members } = await status();
  const [reverted, frozen] = members.filter(({ role }) => role === 'follower');
  const { dataDir, name, pid } = reverted!;
  process.kill(pid!, 'SIGSTOP');
  fs.cpSync(dataDir, `${dataDir}-copy`, { recursive: true });
  process.kill(pid!, 'SIGCONT');
  const client = new Client({ endpoints, tls: { caFile, certFile, keyFile } });
  await client.put('after the copy', '1');
  client.close();
  await sleep(2500); // until the member has announced its position
  process.kill(frozen!.pid!, 'SIGSTOP');
  process.kill(pid!, 'SIGKILL');
  fs.renameSync(dataDir, `${dataDir}-lost`);
  fs.renameSync(`${dataDir}-copy`, dataDir);
  const why = new RegExp(`! ${name} .*waiting for ${frozen!.name}.*\\n  → .*binnacle recover`);
  await expect.poll(async () => (await up('--status')).stdout).toMatch(why);
  process.kill(frozen!.pid!, 'SIGCONT');
  fs.rmSync(`${dataDir}-lost`, { recursive: true });
  await until('caught up', (now) => isHealthy(now, 3));
  await expect.poll(async () => (await up('--status')).stdout).not.toContain('binnacle recover');
});

it('scales to five and back when cluster.yaml is edited, and survives an invalid edit', async () => {
  const first = await status();
  fs.writeFileSync(join(directory, 'cluster.yaml'), 'members: many\n');
  while (!supervisorLog().includes('cluster.yaml:1:1: members: must be')) await sleep(100);
  writeConfig(5);
  const five = await until('five members', (now) => isHealthy(now, 5));
  expect(five.members.slice(0, 3).map((each) => each.pid)).toEqual(
    first.members.map((each) => each.pid),
  );
  writeConfig(3);
  const three = await until('three members', (now) => isHealthy(now, 3));
  expect(three.members.map((each) => each.id)).toEqual(first.members.map((each) => each.id));
  for (const { name, pid, dataDir } of five.members.slice(3)) {
    expect(isAlive(pid!)).toBe(false);
    expect(fs.existsSync(dataDir)).toBe(false);
    const kept = fs.readdirSync(join(directory, '.binnacle/removed'));
    expect(kept.some((each) => each.startsWith(`${name}-`))).toBe(true);
  }
});

it('stops, and finds its data at the next start', async () => {
  const before = await status();
  expect((await up('--stop')).stdout).toContain('Stopped.');
  for (const { pid } of before.members) expect(isAlive(pid!)).toBe(false);
  const stopped = await up('--status', '--json');
  expect(stopped.code).toBe(1);
  expect(stopped.stdout).toContain('"role": "stopped"');
  expect((await up('--detach')).code).toBe(0);
  const after = await status();
  expect(after.members.map((each) => each.id)).toEqual(before.members.map((each) => each.id));
});

it('stops the members of a killed supervisor, then restarts', async () => {
  const before = await status();
  const run = JSON.parse(fs.readFileSync(join(directory, '.binnacle/run.json'), 'utf8')) as {
    supervisorPid: number;
  };
  process.kill(run.supervisorPid, 'SIGKILL');
  while (isAlive(run.supervisorPid)) await sleep(20);
  for (const { pid } of before.members) expect(isAlive(pid!)).toBe(true);
  const outcome = await up('--detach');
  expect(outcome.stdout).toContain('the previous run was interrupted and left m1 (process');
  expect(outcome.code).toBe(0);
  for (const { pid } of before.members) expect(isAlive(pid!)).toBe(false);
  expect(isHealthy(await status(), 3)).toBe(true);
});

it('completes a removal that was interrupted before it was committed', async () => {
  writeConfig(2);
  await until('two members', (now) => isHealthy(now, 2));
  await startFrom((state) => (state.members[1]!.phase = 'leaving'), 1);
  await until('one member', (now) => isHealthy(now, 1));
});

it.each(
  variants([
    ['that was cut off after the cluster agreed on it', 'leaving'],
    ['that somebody else made just before a stop', 'member'],
  ] as const),
)(
  'completes a removal %s',
  async (_, phase) => {
    const { members, removed } = new Paths(directory);
    const findRemoved = () => fs.readdirSync(removed).filter((name) => name.startsWith('m2-'));
    const [data] = findRemoved();
    await startFrom((state) => {
      fs.renameSync(join(removed, data!), join(members, 'm2'));
      state.members.push(newMember(state, 2, phase));
    }, 1);
    await until('one member', (now) => isHealthy(now, 1));
    expect(findRemoved()).toHaveLength(1);
  },
  90_000,
);

it('completes a join that was interrupted before the member was added', async () => {
  await startFrom((state) => state.members.push(newMember(state, 2, 'joining')), 2);
  await until('two members', (now) => isHealthy(now, 2));
});

it('completes a join that was interrupted after the promotion', async () => {
  await startFrom((state) => (state.members[1]!.phase = 'joining'), 2);
  await until('two members', (now) => isHealthy(now, 2));
  await until(
    'note of the vote',
    () => readState(new Paths(directory))?.members[1]?.phase === 'member',
  );
});

it('rejects a directory whose data is missing, and changed ports', async () => {
  await up('--stop');
  const data = join(directory, '.binnacle/members/m2');
  fs.renameSync(data, `${data}.away`);
  const lost = await up('--detach');
  expect(lost.code).toBe(1);
  expect(lost.stderr).toMatch(/incomplete: .*m2 is missing/);
  fs.renameSync(`${data}.away`, data);
  clientPort += 2;
  writeConfig(3);
  const moved = await up('--detach');
  expect(moved.stderr).toContain(`cluster.yaml:3: local.clientPort: is ${clientPort}, but`);
});

it('shows members as up when authentication is enabled and it has no login', async () => {
  await up('--stop');
  fs.rmSync(join(directory, '.binnacle'), { recursive: true, force: true });
  writeConfig(1);
  fs.appendFileSync(join(directory, 'cluster.yaml'), 'tls:\n  mode: plain\n');
  expect((await up('--detach')).code).toBe(0);
  using client = new Client({ endpoints: [`http://127.0.0.1:${clientPort}`] });
  await client.auth.addUser('root', 'secret');
  await client.auth.grantRole('root', 'root');
  await client.auth.enable();
  await until('leader', (now) => isHealthy(now, 1));
});
