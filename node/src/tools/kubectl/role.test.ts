import { expect, test } from 'vitest';
import type { StandbyProgress } from '../../foundation/wire/standby-progress.ts';
import { roleLines } from './role.ts';
import type { MemberRow } from './status-model.ts';

const role = { role: 'standby', epoch: 0, usedRequests: [], candidates: {} } as const;

const member = (name: string, changes: Partial<StandbyProgress>) => ({
  name,
  standby: {
    source: 'east/db',
    revision: 7,
    completeUntilMs: 0,
    lagMs: 0,
    isSourceSilent: false,
    isDestinationSilent: false,
    steppedDownFor: '',
    problem: '',
    token: '',
    ...changes,
  },
});

const linesOf = (...members: Pick<MemberRow, 'name' | 'standby'>[]) => roleLines({ role, members });

test('a standby shows its highest lag, and each member that is not current', () => {
  const silent = member('db-2', { isDestinationSilent: true });
  expect(linesOf(member('db-0', {}), member('db-1', { lagMs: 2_500 }), silent)).toEqual([
    [expect.stringMatching(/^role +standby: following east\/db, revision 7, lag 2.5 s/)],
    [expect.stringMatching(/db-2: .*lag unknown.*does not respond/), 'red'],
  ]);
});

test('the token is shown once a majority of the members can take over', () => {
  const current = (name: string) => member(name, { token: 'west/db@1' });
  const down = [{ name: 'db-1' }, { name: 'db-2' }];
  expect(linesOf(current('db-0'), ...down).join()).not.toContain('stepDownFor');
  expect(linesOf(current('db-0'), current('db-1'), down[1]!).at(-1)).toEqual([
    expect.stringMatching(/^ +stepDownFor: west\/db@1$/),
  ]);
});

test('a standby whose members are down claims no lag', () => {
  expect(linesOf({ name: 'db-0' })).toEqual([[expect.stringContaining('no member'), 'red']]);
});

test('a cluster that uses no standby has no line', () => {
  expect(roleLines({ members: [] })).toEqual([]);
});
