import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { clusterSchema } from '../../cluster-config/index.ts';
import { Paths } from '../../local/paths.ts';
import { newState, writeState } from '../../local/state.ts';
import { parseLine } from '../../terminal/flags.ts';
import { RESTORE, RESTORE_FLAGS } from '../restore.ts';
import { withLocalBackups } from './local-defaults.ts';
import { CLUSTER_FLAGS, RETENTION_FLAGS, keyOf, retentionOf } from './settings.ts';

const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-defaults-'));
const paths = new Paths(directory);
fs.mkdirSync(paths.root);
writeState(paths, newState(clusterSchema.parse({}), 'token'));
fs.writeFileSync(join(directory, 'key'), 'ab'.repeat(32));
beforeEach(() =>
  fs.writeFileSync(
    paths.configFile,
    'backup: {encryption: {keyFile: key}, retention: {count: 99}}',
  ),
);
afterAll(() => fs.rmSync(directory, { recursive: true }));

const flagsOf = (argv: string[]) =>
  parseLine(argv, [...CLUSTER_FLAGS, ...RESTORE_FLAGS, ...RETENTION_FLAGS]).flags;

async function found(given: string, use: 'read' | 'save', ...argv: string[]) {
  const [url, flags] = await withLocalBackups(given, flagsOf(argv), use, directory);
  const hasKey = (await keyOf(flags, undefined)) !== undefined;
  return { url, hasKey, keep: retentionOf(flags, undefined).count };
}

test('the location, key and retention come from cluster.yaml, but not for another cluster', async () => {
  const own = { url: join(paths.root, 'backups'), hasKey: true, keep: 99 };
  expect(await found('', 'save')).toEqual(own);
  expect(await found('', 'save', '--endpoints=127.0.0.1:2389')).toEqual(own);
  expect(await found('', 'save', '--endpoints=127.0.0.1:1')).toMatchObject({ url: '' });
});

test("a named destination gets the key only to read the cluster's own backups", async () => {
  expect(await found('.binnacle/backups', 'read')).toMatchObject({ hasKey: true, keep: 28 });
  expect(await found('.binnacle/backups', 'save')).toMatchObject({ hasKey: false });
  expect(await found('other', 'read')).toMatchObject({ url: 'other', hasKey: false });
});

test('an invalid cluster.yaml fails only the commands that need it', async () => {
  fs.writeFileSync(paths.configFile, 'bakup: {}');
  await expect(found('', 'save')).rejects.toThrow('bakup');
  expect(await found('other', 'save')).toMatchObject({ url: 'other' });
});

test('restore PATH suggests --from', async () => {
  await expect(RESTORE.commands[0]!.run(['./old'], flagsOf([]))).rejects.toThrow('--from ./old');
});
