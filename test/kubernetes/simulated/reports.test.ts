// What a rotation reports, and whom it waits for.
import { expect, test } from 'vitest';
import { SECRETS } from '../../../node/src/operations/kubernetes/index.ts';
import { awaitClients } from '../../../node/src/operations/reconcile/old-clients.ts';
import { parseReport } from '../../../node/src/operations/rotation/gates.ts';
import { ISSUER_SETTINGS } from '../../../node/src/operations/rotation/testing/issuers.ts';
import { testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { GRACE_MS } from '../../../node/src/operations/rotation/testing/planner.ts';
import { Applications } from './applications.ts';

const install = (tls = {}) => new Applications(testKit(tls, 1)).install();

test.each([
  ['self', 'caGeneration'],
  ['self', 'certificateGeneration'],
  ['cert-manager', 'caGeneration'],
  ['own Issuer', 'certificateGeneration'],
] as const)('with %s, a %s either acts or names the number that would', async (issuer, key) => {
  const site = await install(ISSUER_SETTINGS[issuer]);
  let highest = 1;
  for (const generation of [3, 1, 2, 3, 3, 4]) {
    const before = site.entry('binnacle-peer-tls', 'tls.key');
    const { reason, notices = [] } = await site.configure({ [key]: generation });
    const notice = new RegExp(`tls.${key} ${highest} was already used.* to ${highest + 1}`);
    expect(reason).toBe('UpToDate');
    expect(site.entry('binnacle-peer-tls', 'tls.key') === before).toBe(generation <= highest);
    expect(notice.test(notices.join())).toBe(generation <= highest);
    highest = Math.max(highest, generation);
  }
});

test.each(['deleted', 'damaged'])('a CA that is %s disconnects nobody', async (fault) => {
  const site = await install({ caGeneration: 2 });
  if (fault === 'deleted') site.api.remove(SECRETS, 'binnacle-ca');
  else site.change('binnacle-ca', { 'tls.key': 'x' });
  expect((await site.settle()).reason).toBe('Deferred');
  expect([...site.lockedOut]).toEqual([]);
});

test.each(['', 'CA rotation 1/3', 'CA rotation 2/3'])(
  'a requested rotation retires the CA although its Secret is deleted at %j',
  async (stage) => {
    const site = await install();
    const remove = () => (site.api.remove(SECRETS, 'binnacle-ca'), true);
    let isDeleted = stage === '' && remove();
    const { reason } = await site.configure({ caGeneration: 2 }, ({ message }) => {
      isDeleted ||= message.startsWith(stage) && remove();
    });
    expect([isDeleted, reason, site.file('server', 'ca.crt').length]).toEqual([
      true,
      'UpToDate',
      1,
    ]);
  },
);

test.each([
  [{}, false],
  [{ rotateInBackground: false }, true],
  [{ oldCaIdleMinutes: 0 }, true],
  [{ mode: 'server' }, true],
] as const)('in the background with %j, a deployment waits: %s', async (change, waits) => {
  const site = await install({ rotateInBackground: true, oldCaIdleMinutes: 60 });
  const beganMs = site.nowMs;
  await site.configure({ caGeneration: 2, ...change });
  expect(site.file('client', 'tls.crt')[0]!.issuer).toContain('CA 2');
  expect(site.nowMs - beganMs >= GRACE_MS).toBe(waits);
});

test('a rotation in the background still waits for its clients, and then ends', async () => {
  const site = await install({ rotateInBackground: true, oldCaIdleMinutes: 60 });
  const later = () => ((site.nowMs += 2 * 3_600_000), site.settle());
  await site.configure({ caGeneration: 2 });
  expect((await later()).outdatedClients).toHaveLength(1);
  site.restart('nothing');
  expect([(await later()).reason, ...site.lockedOut]).toEqual(['UpToDate']);
});

test('a client that is between two connections is waited for', () => {
  const reasonAt = (oldCaIdleMs: number, askedMs: number) => {
    const clients = { oldCas: [], oldCaIdleMs, outdated: [] };
    const reports = new Map([['a', { ...parseReport('{}'), clients }]]);
    return awaitClients({ idleMs: 0, until: new Date() }, reports, 1, askedMs)?.reason;
  };
  expect([reasonAt(40, 0), reasonAt(40, 10_000), reasonAt(60_000, 0)]).toEqual([
    'Progressing',
    undefined,
    undefined,
  ]);
});
