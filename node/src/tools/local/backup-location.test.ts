import * as fs from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ownLocation, unusedBackupSettings } from './backup-location.ts';
import { parseLocalConfig } from './config-watch.ts';
import { Paths } from './paths.ts';
import { settingFlags } from './member-flags.ts';

const notesOf = (backup: object) =>
  unusedBackupSettings(new Paths('/shop'), parseLocalConfig(JSON.stringify({ backup }))).join();

test('a bucket or a Secret that a local backup does not use is named', () => {
  const destination = { kind: 'gcs', gcs: { bucket: 'example' } };
  expect(notesOf({ destination })).toContain(
    '/shop/.binnacle/backups instead of backup.destination (gs://example',
  );
  expect(notesOf({ encryption: { secret: 'key' } })).toContain('not encrypted');
  expect(notesOf({ destination, continuous: true })).toBe('');
  expect(notesOf({})).toBe('');
});

test('~ is the home directory, unless version 0.6 has stored backups under that name', () => {
  using directory = fs.mkdtempDisposableSync(join(tmpdir(), 'binnacle-paths-'));
  const paths = new Paths(directory.path);
  const config = parseLocalConfig(
    'backup: {destination: {kind: directory, path: ~/b}, encryption: {keyFile: $HOME/k}}\nextraFlags: [--log-outputs=~/l]',
  );
  expect(ownLocation(paths, config)).toEqual({
    url: join(homedir(), 'b'),
    keyFile: join(homedir(), 'k'),
  });
  expect(settingFlags(paths, config, 'm1')).toContain(`--log-outputs=${join(homedir(), 'l')}`);
  expect(unusedBackupSettings(paths, config)).toEqual([]);
  fs.mkdirSync(join(directory.path, '~/b'), { recursive: true });
  expect(ownLocation(paths, config).url).toBe(join(directory.path, '~/b'));
  expect(unusedBackupSettings(paths, config).join()).toContain('is taken literally');
  expect(notesOf({ destination: { kind: 'directory', path: 's3://b/' } })).toContain('literally');
});
