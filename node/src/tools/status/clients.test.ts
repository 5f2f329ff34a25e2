import { expect, test } from 'vitest';
import { NO_CLIENT_STATE } from '../../store/server-flags/client-state.ts';
import { testStatus } from '../../operations/kubernetes/testing/status.ts';
import { clientFindings, clientStatuses } from './clients.ts';

test('a client is ready only as long as it is being checked', () => {
  const report = { checkedAtMs: 0, clients: [{ name: 'shop', problem: '' }] };
  const after = (minutes: number) =>
    clientStatuses({ ...NO_CLIENT_STATE, users: { shop: 'shop.2' }, report }, minutes * 60_000);
  expect(after(7)).toMatchObject([{ summary: 'shop: ready (user shop.2)' }]);
  expect(after(16)).toMatchObject([
    { state: 'unknown', summary: 'shop: not checked for 16 minutes' },
  ]);
});

test.for([
  ['UpToDate', 'note client shop: ready'],
  ['Progressing', 'note client shop: being set up'],
  ['Degraded', 'warning client shop: connection refused'],
  [undefined, 'warning client shop: connection refused'],
] as const)("a problem in the pod's copy, while the reconciler reports %s", ([reason, line]) => {
  const report = { checkedAtMs: 0, clients: [{ name: 'shop', problem: 'connection refused' }] };
  const conditions = reason ? testStatus({ Clients: [reason, ''] }).conditions : [];
  const findings = clientFindings(clientStatuses({ ...NO_CLIENT_STATE, report }, 0), conditions);
  expect(findings.map(({ severity, what }) => `${severity} ${what}`)).toEqual([line]);
});
