// Years of renewals and rotations. The operator restarts an application only when the status asks
// for it, and no application or peer may ever be unable to connect.
import { expect, test } from 'vitest';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { endMs } from '../../../node/src/foundation/platform/x509/path.ts';
import type { Outcome } from '../../../node/src/operations/reconcile/task.ts';
import { Applications, KINDS } from './applications.ts';
import { ISSUER_SETTINGS } from '../../../node/src/operations/rotation/testing/issuers.ts';
import { testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { DAY_MS } from '../../../node/src/operations/rotation/testing/planner.ts';
import { randomFrom } from '../../../node/src/operations/reconcile/testing/random.ts';

const SEED = Number(process.env['BINNACLE_SIMULATION_SEED'] ?? 1);
const YEARS = isFullRun ? 20 : 7;
const YEAR_MS = 365 * DAY_MS;
const INTERMEDIATE_DAYS = 240;

test.each([
  ['self', {}],
  ['cert-manager', {}],
  ['own Issuer', {}],
  ['own Issuer', { pinIssuer: true }],
  ['provided', {}],
] as const)('%s %j', { timeout: 900_000 }, async (issuer, more) => {
  const tls = { ...ISSUER_SETTINGS[issuer], ...more, oldCaIdleMinutes: 60, caLifetimeDays: 1800 };
  const site = new Applications(testKit(tls, 1));
  const random = randomFrom(SEED);
  site.outside.intermediateDays = INTERMEDIATE_DAYS;
  await site.install();
  const isOutside = issuer === 'own Issuer' || issuer === 'provided';
  const restarts = { everything: 0, certificate: 0, nothing: 0 };
  const operate = ({ notices = [], outdatedClients = [] }: Outcome) => {
    for (const kind of KINDS) {
      const isNamed = outdatedClients.some((line) => line.includes(` at ${kind} `));
      const isTold = kind !== 'everything' && notices.some((line) => /restart before/.test(line));
      // No link helps once the CA certificate that an application has loaded expires.
      const isAged = site.running
        .get(kind)!
        .cas.every((ca) => endMs(ca) < site.nowMs + 30 * DAY_MS);
      if (isNamed || isTold) restarts[kind]++;
      if (isNamed || isTold || isAged) site.restart(kind);
    }
  };
  const nextRotationMs = () => site.nowMs + (1.5 + 4 * random()) * YEAR_MS;
  let renewedMs = site.nowMs;
  let rotationMs = nextRotationMs();
  for (const lastMs = site.nowMs + YEARS * YEAR_MS; site.nowMs < lastMs;) {
    site.nowMs += Math.floor((15 + 13 * random()) * DAY_MS);
    if (site.nowMs > rotationMs) {
      rotationMs = nextRotationMs();
      if (isOutside) await site.outside.replace();
      else await site.configure({ caGeneration: site.kit.tls.caGeneration + 1 }, operate);
    } else if (isOutside && site.nowMs - renewedMs > (INTERMEDIATE_DAYS * DAY_MS * 2) / 3) {
      renewedMs = site.nowMs;
      await site.outside.renew();
    }
    const { reason, message } = await site.settle(operate);
    expect(reason, message).toMatch(/UpToDate|Deferred/);
    expect([...site.lockedOut], site.now.toISOString()).toEqual([]);
  }
  expect(site.events.filter((one) => one === 'RotationDone').length).toBeGreaterThan(YEARS / 10);
  expect(site.events).not.toContain('ClientsDisconnected');
  expect(restarts.everything).toBe(0);
  expect(restarts.nothing).toBeGreaterThan(YEARS - 1);
  if (!isOutside) expect(restarts.certificate).toBe(0);
});
