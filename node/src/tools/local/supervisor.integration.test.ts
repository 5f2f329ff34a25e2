// The supervisor with one real member, in timing windows that a whole cluster rarely hits.
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { Notices } from './notices.ts';
import { Paths } from './paths.ts';
import { readRun } from './run-file.ts';
import { newState, type MemberState } from './state.ts';
import { Supervisor } from './supervisor.ts';
import { freePort } from '../../foundation/platform/testing/ports.ts';

/** For a process to start on a busy machine. */
const WAIT_MS = 60_000;

let paths: Paths;
let supervisor: Supervisor;
let member: MemberState;
let heard: string[];

async function role(): Promise<string | undefined> {
  return (await supervisor.poll(false))[0]?.role;
}

beforeEach(async () => {
  paths = new Paths(fs.mkdtempSync(join(tmpdir(), 'binnacle-supervisor-')));
  for (const directory of [paths.members, paths.logs]) fs.mkdirSync(directory, { recursive: true });
  const local = { clientPort: await freePort(), peerPort: await freePort() };
  const config = clusterSchema.parse({ members: 1, tls: { mode: 'plain' }, local });
  const state = newState(config, 'token');
  member = state.members[0]!;
  heard = [];
  const notices = new Notices();
  notices.add({ notice: (level, text) => heard.push(`${level}: ${text}`) });
  const lock = { release: () => Promise.resolve() };
  const prepared = { config, configText: '', state, installationId: 'a'.repeat(16), lock };
  supervisor = new Supervisor({ paths, prepared, notices, detached: false });
  supervisor.runsMembers = true;
});
afterEach(async () => {
  await supervisor.stop();
  fs.rmSync(join(paths.root, '..'), { recursive: true });
});

it('starts no member when it was stopped in the middle of adding one', async () => {
  const starting = supervisor.startMember(member);
  await supervisor.stop();
  await starting;
  expect(await role()).toBe('stopped');
});

it('does not restart a member whose removal fails during shutdown', async () => {
  await supervisor.startMember(member);
  supervisor.expectEnd(member.name, true);
  const stopped = supervisor.stop();
  supervisor.expectEnd(member.name, false);
  await stopped;
  expect(await role()).toBe('stopped');
  supervisor.expectEnd(member.name, false);
  expect(await role()).toBe('stopped');
});

it('keeps members running while run.json cannot be written, and writes it when it can', async () => {
  fs.mkdirSync(paths.runFile); // a directory at that path fails like a full disk
  await supervisor.startMember(member);
  const running = supervisor.run();
  expect(supervisor.isRunning(member.name)).toBe(true);
  expect(heard).toEqual([expect.stringMatching(/^warn: failed to write .*run\.json/)]);
  fs.rmdirSync(paths.runFile);
  await vi.waitFor(() => expect(readRun(paths)?.pids).toHaveProperty(member.name), WAIT_MS);
  await supervisor.stop();
  await running;
});

it('restarts a member only for settings that affect it', async () => {
  await supervisor.startMember(member);
  const running = supervisor.run();
  await vi.waitFor(async () => expect(await role()).toBe('leader'), WAIT_MS);
  const { clientPort, peerPort } = member;
  const config = { members: 1, tls: { mode: 'plain' }, local: { clientPort, peerPort } };
  const edit = (changes: object): void =>
    fs.writeFileSync(paths.configFile, JSON.stringify({ ...config, ...changes }));
  const storage = { size: '20Gi', class: 'fast' }; // of volumes on Kubernetes
  edit({ storage });
  const takenOver = 'info: cluster.yaml changed';
  await vi.waitFor(() => expect(heard).toContain(takenOver), WAIT_MS);
  await sleep(500); // it would come with the next look
  expect(heard).toEqual([expect.stringContaining('storage.class: for Kubernetes'), takenOver]);
  edit({ storage, extraFlags: ['--heartbeat-interval=123'] });
  await vi.waitFor(() => expect(heard).toContain('info: restarting m1 with the new settings'), {
    timeout: WAIT_MS,
  });
  await vi.waitFor(async () => expect(await role()).toBe('leader'), WAIT_MS);
  expect(fs.readFileSync(paths.logFile('m1'), 'utf8')).toMatch(/"heartbeat-interval":"123ms"/);
  await supervisor.stop();
  await running;
});

it('retries a member whose log cannot be opened', async () => {
  fs.rmdirSync(paths.logs);
  await supervisor.startMember(member);
  expect(await role()).toBe('restarting');
  expect(heard).toEqual([expect.stringMatching(/^warn: m1 failed to start: ENOENT.*m1\.log/)]);
  fs.mkdirSync(paths.logs);
  await vi.waitFor(() => expect(supervisor.isRunning(member.name)).toBe(true), WAIT_MS);
});
