import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { realWorld } from '../../foundation/platform/index.ts';
import { Paths } from './paths.ts';
import { stopProcesses, isAlive, runningMembers, runningSupervisor } from './run-file.ts';

const isLinux = process.platform === 'linux';
if (!isLinux) console.log(`skipped: only Linux shows zombies and the owners of locks in /proc`);

it.skipIf(!isLinux)('treats a zombie process as exited', async () => {
  // The shell execs a program that never reaps its child.
  const parent = spawn('sh', ['-c', 'sleep 60 & echo $!; exec sleep 60'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const [line] = (await once(parent.stdout, 'data')) as [Buffer]; // a stream without an encoding
    const orphan = Number(line.toString());
    expect(isAlive(orphan)).toBe(true);
    // Until the exec, the shell would reap it.
    await vi.waitUntil(() => readFileSync(`/proc/${parent.pid}/comm`, 'utf8') === 'sleep\n');
    await stopProcesses([orphan], 5000);
    expect(isAlive(orphan)).toBe(false);
    expect(() => process.kill(orphan, 0)).not.toThrow(); // it is still there, as a zombie
  } finally {
    parent.kill();
  }
});

it('does not mistake another directory’s supervisor with the same PID for its own', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-run-file-'));
  const paths = new Paths(directory);
  mkdirSync(paths.root);
  const name = '/elsewhere/cli/main.ts';
  const other = spawn('sh', ['-c', 'read line', name, 'up', '--supervise'], { stdio: 'pipe' });
  const ranAs = (supervisorPid: number) =>
    runningSupervisor(paths, { supervisorPid, detached: true, startedAt: '', pids: {} });
  try {
    await once(other, 'spawn');
    expect(await ranAs(other.pid!)).toBeUndefined();
    const lock = await realWorld().disk.lock(paths.lockFile);
    if (isLinux) expect(await ranAs(other.pid!)).toBeUndefined();
    if (isLinux) expect(await ranAs(process.pid)).toBe(process.pid);
    await lock.release();
  } finally {
    other.kill();
    rmSync(directory, { recursive: true });
  }
});

it.skipIf(!isLinux)('finds the supervisor by its lock when the file is lost', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-run-file-'));
  const paths = new Paths(directory);
  mkdirSync(paths.root);
  expect(await runningSupervisor(paths, undefined)).toBeUndefined();
  const module = join(import.meta.dirname, '../../foundation/platform/file-lock.ts');
  const code = `await (await import(${JSON.stringify(module)})).lockFile(${JSON.stringify(paths.lockFile)});
    console.log('locked'); setInterval(() => {}, 1000);`;
  const supervisor = spawn(
    process.execPath,
    ['--input-type=module', '-e', code, '/x/cli/main.ts', 'up', '--supervise'],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  try {
    await once(supervisor.stdout, 'data');
    expect(await runningSupervisor(paths, undefined)).toBe(supervisor.pid);
  } finally {
    supervisor.kill();
    rmSync(directory, { recursive: true });
  }
});

it.skipIf(!isLinux)('finds only its own members after .binnacle was deleted', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-run-file-'));
  const paths = new Paths(directory);
  const start = (name: string, cwd: string, dataDir = paths.dataDir(name)) => {
    const flags = `--name ${name} --data-dir ${dataDir} --listen-client-urls url --data-check=true`;
    return spawn('sh', ['-c', 'read line', 'binnacle', flags], { cwd });
  };
  const all = [start('m1', directory), start('m2', tmpdir()), start('m3', directory, '/other/m3')];
  try {
    await Promise.all(all.map((child) => once(child, 'spawn')));
    expect([...runningMembers(paths, undefined)]).toEqual([['m1', all[0]!.pid]]);
  } finally {
    for (const child of all) child.kill();
    rmSync(directory, { recursive: true });
  }
});
