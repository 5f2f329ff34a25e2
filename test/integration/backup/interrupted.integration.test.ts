// A command that is interrupted while verifying a backup cleans up after itself.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BINARY } from '../../support/binary.ts';
import { startCluster } from '../../support/cluster.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

test.each(['SIGTERM', 'SIGKILL'] as const)('%s leaves no member and no data', async (signal) => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-interrupted-'));
  const temporary = join(directory, 'tmp');
  mkdirSync(temporary);
  const cluster = await startCluster();
  const members = (): string[] =>
    execFileSync('ps', ['-A', '-ww', '-o', 'pid=,args='], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(`--data-dir=${temporary}`));
  try {
    const args = [
      'backup',
      'run',
      join(directory, 'backups'),
      '--endpoints',
      cluster.endpoints[0]!,
    ];
    const run = spawn(BINARY, [...args, '--status-file', join(directory, 'status.json')], {
      env: { ...process.env, TMPDIR: temporary },
      stdio: 'ignore',
    });
    await eventually('the temporary member', () => members().length > 0);
    run.kill(signal);
    await once(run, 'exit');
    await eventually('its end', () => members().length === 0);
    await expect.poll(() => readdirSync(temporary)).toEqual([]);
  } finally {
    for (const line of members()) process.kill(Number.parseInt(line, 10), 'SIGKILL');
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
});
