import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { STATES } from '../../node/src/tools/status/states.ts';
import { STATES_BY_FILE } from './doctor-states.ts';
import { repositoryDirectory } from './paths.ts';

test('every state belongs to a test file, which fails unless it provokes the state', () => {
  expect(Object.values(STATES_BY_FILE).flat().sort()).toEqual(Object.keys(STATES).sort());
  const files = Object.keys(STATES_BY_FILE);
  expect(files.filter((path) => !existsSync(join(repositoryDirectory, path)))).toEqual([]);
});
