// The status that a run records for monitoring.
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { lineOf } from '../../foundation/client/export.ts';
import { chooseMember, type SourceMember } from './source.ts';
import { statusAfter, statusFile } from './status.ts';
import { VERIFIED, manifestAt } from './testing/manifests.ts';

const NOW = new Date('2026-11-21T12:00:00Z');
const verified = manifestAt('2026-11-20T00:00:00Z', { verified: VERIFIED });
const unverified = manifestAt('2026-11-21T00:00:00Z');
const result = { backups: [unverified, verified], destination: '/b', error: '' };

test('reports the newest verified backup and when it was taken', () => {
  expect(statusAfter(undefined, result, NOW)).toMatchObject({
    lastRunAt: NOW.toISOString(),
    lastSuccessAt: NOW.toISOString(),
    lastVerifiedAt: verified.savedAt,
    lastVerified: { name: verified.name, revision: 10, keys: 2 },
    lastError: '',
    backups: 2,
    verifiedBackups: 1,
  });
});

test('a failure keeps the previous values', () => {
  const before = statusAfter(undefined, result, NOW);
  const later = new Date('2026-11-22T12:00:00Z');
  const failed = statusAfter(
    before,
    { backups: undefined, destination: '/b', error: 'full' },
    later,
  );
  expect(failed).toMatchObject({
    lastRunAt: later.toISOString(),
    lastSuccessAt: NOW.toISOString(),
    lastVerifiedAt: verified.savedAt,
    lastVerified: before.lastVerified,
    lastError: 'full',
    lastErrorAt: later.toISOString(),
  });
});

test('a backup is not reported in another bucket, nor after it has disappeared', () => {
  const before = statusAfter(undefined, { ...result, destination: 's3://old/shop' }, NOW);
  const failed = (destination: string, backups?: []) =>
    statusAfter(before, { backups, destination, error: 'denied' }, NOW);
  const none = { lastVerified: null, lastVerifiedAt: null, backups: 0, verifiedBackups: 0 };
  expect(failed('s3://new/shop')).toMatchObject({ ...none, lastSuccessAt: null });
  expect(failed('s3://new/shop', [])).toMatchObject(none);
  expect(failed('s3://old/shop', [])).toMatchObject(none);
  expect(failed('s3://old/shop/?sse=AES256')).toMatchObject({ verifiedBackups: 1, backups: 2 });
});

test('a backup dated in the future is not reported as the newest, which would suppress age alerts', () => {
  const ahead = manifestAt('2027-11-21T00:00:00Z', { verified: VERIFIED });
  const before = statusAfter(undefined, { ...result, backups: [ahead] }, new Date(ahead.savedAt));
  const after = statusAfter(before, { ...result, backups: [ahead, verified] }, NOW);
  expect(after).toMatchObject({ lastVerifiedAt: verified.savedAt, verifiedBackups: 2 });
  expect(after.lastVerified?.name).toBe(verified.name);
  const failed = statusAfter(before, { backups: undefined, destination: '/b', error: 'full' }, NOW);
  expect(failed).toMatchObject({ lastVerifiedAt: null, lastVerified: null });
});

const directory = mkdtempSync(join(tmpdir(), 'binnacle-status-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

test('the status file is written atomically, and a corrupt one is treated as missing', async () => {
  const path = join(directory, 'status.json');
  const sink = statusFile(path);
  expect(await sink.read()).toBeUndefined();
  await sink.write(statusAfter(undefined, result, NOW));
  expect(await sink.read()).toMatchObject({ backups: 2 });
  expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({ version: 1 });

  // A reader that opened the file before a write still gets all of the old status.
  const before = readFileSync(path, 'utf8');
  await using reader = await open(path);
  await sink.write(statusAfter(undefined, { ...result, backups: [verified] }, NOW));
  expect(await reader.readFile('utf8')).toBe(before);
  expect(await sink.read()).toMatchObject({ backups: 1 });
  expect(readdirSync(directory)).toEqual(['status.json']);

  writeFileSync(path, 'half a {');
  expect(await sink.read()).toBeUndefined();
});

test('an export line distinguishes text from binary data', () => {
  const kv = { createRevision: 1, modRevision: 2, version: 3, lease: 0n };
  const bytes = new Uint8Array([0xff, 0]);
  expect(lineOf({ ...kv, key: Buffer.from('é'), value: bytes })).toBe(
    '{"key":"é","valueBase64":"/wA=","createRevision":1,"modRevision":2,"version":3}\n',
  );
  expect(JSON.parse(lineOf({ ...kv, key: bytes, value: bytes, lease: -1n }))).toMatchObject({
    keyBase64: '/wA=',
    lease: 'ffffffffffffffff',
  });
});

test('the source is the most up-to-date follower, the leader only if alone, and never a learner', () => {
  const member = (
    id: bigint,
    role: SourceMember['role'],
    appliedIndex: number,
    leader: bigint = 1n,
  ): SourceMember =>
    // Only these fields are used.
    ({ id, role, appliedIndex, status: { leader } }) as SourceMember;
  const all = [
    member(1n, 'leader', 90),
    member(2n, 'follower', 70),
    member(3n, 'follower', 80),
    member(4n, 'learner', 99),
  ];
  expect(chooseMember(all)?.id).toBe(3n);
  expect(chooseMember(all, new Set([3n]))?.id).toBe(2n);
  expect(chooseMember(all, new Set([2n, 3n]))?.id).toBe(1n);
  expect(chooseMember([member(4n, 'learner', 1)])).toBeUndefined();
  const stalled = (...ids: bigint[]) =>
    all.map((one) => ({ ...one, isStalled: ids.includes(one.id) }));
  expect(chooseMember(stalled(3n))?.id).toBe(2n);
  expect(chooseMember(stalled(2n, 3n))?.id).toBe(1n);
  // This member was partitioned during a restore, so its data is obsolete.
  const left = [member(5n, 'follower', 1_000, 0n), member(6n, 'follower', 2_000, 0n)];
  expect(chooseMember([...left, ...all])?.id).toBe(3n);
  expect(chooseMember([...left, member(1n, 'leader', 90)])?.id).toBe(1n);
  expect(chooseMember(left)?.id).toBe(6n);
});
