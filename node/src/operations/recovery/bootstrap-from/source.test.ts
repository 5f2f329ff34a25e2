import {
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { renewMarkers } from '../../backup/bootstrap-markers.ts';
import { openDestination } from '../../backup/index.ts';
import { manifestObject, manifestText } from '../../backup/manifest.ts';
import { manifestAt } from '../../backup/testing/manifests.ts';
import { bootstrapSource, type BootstrapSettings } from './source.ts';

const NOON = new Date('2026-11-21T12:00:00Z');
let own: string;

beforeEach(() => void (own = mkdtempSync(join(tmpdir(), 'binnacle-bootstrap-'))));
afterEach(() => rmSync(own, { recursive: true }));

function source(from: Partial<BootstrapSettings['from']>, now = NOON) {
  const latest = { name: '', time: '', revision: 0, timeline: '', allowUnverified: false };
  const settings = {
    from: { url: own, keyFile: '', cluster: 'shop', ...latest, ...from },
    owner: { name: 'shop' },
    own: { url: own, keyFile: 'own.key' },
  };
  return bootstrapSource(settings, now);
}

function backUp(savedAt: string, cluster = 'shop', renewedMarkers = true): void {
  const manifest = manifestAt(savedAt, { cluster: { name: cluster, id: 'abc' }, renewedMarkers });
  writeFileSync(join(own, manifestObject(manifest.name)), manifestText(manifest));
}

const ownLatest = () => [`--from=${own}`, '--source-cluster=shop', '--encryption-key-file=own.key'];

test("the cluster's own latest state applies every time, and writes nothing", async () => {
  expect(await source({})).toEqual({ flags: ownLatest() });
  expect(readdirSync(own)).toEqual([]);
});

test.each([
  [{ time: '2026-11-21T07:00:00Z' }, '--time=2026-11-21T07:00:00Z'],
  [{ revision: 7 }, '--revision=7'],
  [{ cluster: 'prod/shop' }, '--source-cluster=prod/shop'],
  [{ url: '/prod', keyFile: 'prod.key' }, '--encryption-key-file=prod.key'],
])('%j applies until the restored cluster has a backup of its own', async (from, flag) => {
  backUp('2026-11-21T11:00:00Z');
  expect((await source(from)).flags).toContain(flag);
  backUp('2026-11-21T13:00:00Z', 'another');
  expect((await source(from)).flags).toContain(flag);
  backUp('2026-11-21T14:00:00Z');
  const { flags, override } = await source(from);
  expect(flags).toEqual(ownLatest());
  expect(override).toMatch(/already applied at 2026-11-21T12:00:00.000Z.*delete bootstrap-/);
});

test('a marker from a clock that was ahead does not make the setting apply again', async () => {
  await source({ revision: 7 }, new Date('2027-11-21T12:00:00Z'));
  expect(
    (await source({ revision: 7 }, new Date('2027-11-21T11:00:00Z'))).override,
  ).toBeUndefined();
  backUp('2026-11-21T11:00:00Z');
  expect((await source({ revision: 7 })).flags).toEqual(ownLatest());
});

test('a changed setting applies although an earlier one was used', async () => {
  await source({ revision: 7 });
  backUp('2026-11-21T14:00:00Z');
  expect((await source({ revision: 8 })).flags).toContain('--revision=8');
});

test('a clone whose marker may have expired restores its own backup', async () => {
  backUp('2026-11-21T11:00:00Z', 'shop', false);
  const { flags, override } = await source({ url: '/prod' });
  expect(flags).toEqual(ownLatest());
  expect(override).toContain('may have expired');
  expect((await source({ revision: 7 })).flags).toContain('--revision=7');
});

test('a backup renews the marker, so that it expires no earlier than the backup', async () => {
  await source({ url: '/prod' });
  const marker = join(own, readdirSync(own)[0] ?? '');
  const content = readFileSync(marker);
  utimesSync(marker, 1, 1);
  expect(await renewMarkers(await openDestination(own), '20260101T000000Z-000000')).toBeUndefined();
  expect(statSync(marker).mtimeMs).toBeGreaterThan(1_000);
  expect(readFileSync(marker)).toEqual(content);
});

test('an unreadable manifest is not a reason to go back in time', async () => {
  await source({ revision: 7 });
  writeFileSync(join(own, '20261121T140000Z-abcdef.json'), '{');
  expect((await source({ revision: 7 })).flags).toEqual(ownLatest());
});

test('a damaged marker is an error, not a reason to go back in time', async () => {
  await source({ revision: 7 });
  writeFileSync(join(own, readdirSync(own)[0] ?? ''), '{"appli');
  await expect(source({ revision: 7 })).rejects.toThrow(/is damaged.*Delete it/);
});
