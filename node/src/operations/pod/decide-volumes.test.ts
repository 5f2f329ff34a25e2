// The startup decision while volumes are being replaced.
import { expect, test } from 'vitest';
import { SPARE_ORDINAL } from '../kubernetes/index.ts';
import type { ClaimState } from './situation.ts';
import { SILENT, data, decided, peers, record, running } from './testing/situations.ts';

const HELD = 'wait WaitingForVolume';
const claim = (more: Partial<ClaimState>): ClaimState => ({
  uid: 'u',
  isBlank: false,
  isRetiring: false,
  isOutdated: false,
  ...more,
});
const cluster = { record: record(), peers: peers(running(), running()) };

test('a member on a retiring volume resumes, but does not rejoin once it has left', () => {
  const retiring = { ...cluster, claim: claim({ isRetiring: true }) };
  expect(decided({ ...retiring, disk: data() })).toBe('resume');
  expect(decided({ ...retiring, disk: data({ hasLeft: true }) })).toBe(HELD);
});

test('a blank volume of an earlier generation gets no data', () => {
  const outdated = claim({ isBlank: true, isOutdated: true });
  expect(decided({ claim: outdated })).toBe(HELD);
  expect(decided({ claim: outdated, bootstrapMembers: 3 })).toBe(HELD);
  expect(decided({ ...cluster, claim: outdated })).toBe(HELD);
  expect(decided({ ...cluster, claim: claim({ isBlank: true }) })).toBe('replace');
});

test('one with data is used until its turn comes', () => {
  const disk = data({ hasLeft: true });
  expect(decided({ ...cluster, disk, claim: claim({ isOutdated: true }) })).toBe('replace');
});

test('the temporary member joins although it is beyond the replicas', () => {
  expect(decided({ ...cluster, ordinal: SPARE_ORDINAL })).toBe('join');
  expect(decided({ ...cluster, ordinal: 5 })).toBe('wait NotWanted');
});

test('a single member does not restore a backup while the temporary member may have the data', () => {
  const single = { record: record(), replicas: 1, bootstrapMembers: 1 };
  expect(decided({ ...single, peers: peers(SILENT) })).toBe('wait WaitingForMembers');
});
