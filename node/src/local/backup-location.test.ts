import { expect, test } from 'vitest';
import { unusedBackupSettings } from './backup-location.ts';
import { parseLocalConfig } from './config-watch.ts';
import { Paths } from './paths.ts';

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
