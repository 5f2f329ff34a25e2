import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CLUSTER_TEMPLATE } from '../../operations/cluster-config/file.ts';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { Notices } from './notices.ts';
import { Paths } from './paths.ts';
import { prepare } from './prepare.ts';
import { newState, writeState } from './state.ts';

let directory: string;
let paths: Paths;

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-prepare-'));
  paths = new Paths(directory);
});
afterEach(() => fs.rmSync(directory, { recursive: true }));

it('fills an empty cluster.yaml with the defaults on the first start', async () => {
  fs.writeFileSync(paths.configFile, '\n');
  // Its ports may be taken.
  const prepared = await prepare(paths, new Notices()).catch(() => undefined);
  await prepared?.lock.release();
  expect(fs.readFileSync(paths.configFile, 'utf8')).toBe(CLUSTER_TEMPLATE);
});

it.each(['empty', 'missing'])('shrinks no cluster whose cluster.yaml is %s', async (how) => {
  fs.mkdirSync(paths.root);
  writeState(paths, newState(clusterSchema.parse({ members: 5 }), 'token'));
  if (how === 'empty') fs.writeFileSync(paths.configFile, '');
  await expect(prepare(paths, new Notices())).rejects.toThrow(
    new RegExp(`cluster.yaml is ${how}, but .*members: 5`),
  );
  expect(fs.existsSync(paths.configFile)).toBe(how === 'empty');
});
