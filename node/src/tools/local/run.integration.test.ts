// `npm start` in the foreground, with an unexpected failure.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Paths, SERVER } from './paths.ts';
import { freePort } from '../../foundation/platform/testing/ports.ts';

it('stops the members and exits when the supervisor fails', async () => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-run-'));
  const paths = new Paths(directory);
  const local = { clientPort: await freePort(), peerPort: await freePort() };
  const config = { members: 1, tls: { mode: 'plain' }, local };
  fs.writeFileSync(paths.configFile, JSON.stringify(config));
  const supervisor = spawn(SERVER, ['up'], {
    cwd: directory,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  supervisor.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const closed = once(supervisor, 'close');
  try {
    while (!fs.existsSync(paths.stateFile)) await sleep(5);
    // It is written again when the member is up.
    fs.rmSync(paths.stateFile);
    fs.mkdirSync(paths.stateFile);
    expect(await closed).toEqual([1, null]);
    expect(output).toMatch(/the supervisor failed: .*state\.json/);
    expect(output).toContain('all members have stopped');
    expect(fs.existsSync(paths.runFile)).toBe(false);
  } finally {
    supervisor.kill('SIGKILL');
    fs.rmSync(directory, { recursive: true });
  }
});

it('names the directory that it cannot create', () => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-run-'));
  const paths = new Paths(directory);
  try {
    fs.writeFileSync(paths.configFile, 'members: 1\n');
    fs.writeFileSync(paths.root, 'in the way');
    const { status, stderr } = spawnSync(SERVER, ['up'], { cwd: directory, encoding: 'utf8' });
    expect(status).toBe(1);
    expect(stderr).toMatch(/^binnacle: E\w+: .*\.binnacle'\n$/);
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
});
