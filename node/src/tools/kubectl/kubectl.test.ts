import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { isInstalled } from './kubectl.ts';

// Looking a program up fails with the same error if PATH has a directory that cannot be searched.
test('a program that the user may not execute is not installed', ({ onTestFinished }) => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-path-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  writeFileSync(join(directory, 'kubectl'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  writeFileSync(join(directory, 'docker'), '#!/bin/sh\n', { mode: 0o644 });
  vi.stubEnv('PATH', directory);
  expect(['kubectl', 'docker', 'kind'].filter(isInstalled)).toEqual(['kubectl']);
});
