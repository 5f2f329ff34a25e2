// Members reload late, die and return, the configuration changes, and the Job dies between any two
// writes. After every write, no client or member may be locked out, and no retired CA or revoked
// user may be back.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isFullRun } from '../../foundation/platform/testing/variants.ts';
import { idOf, readableCertificates } from '../rotation/certificates.ts';
import { anchorsOf } from '../rotation/checks.ts';
import { ISSUERS, Story, type Change, type Sides } from './testing/story.ts';
import { handshake } from '../rotation/testing/trust.ts';

/** Set BINNACLE_SIMULATION_RUNS=100 for more. */
const SEEDS = Array.from(
  { length: Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? (isFullRun ? 3 : 1)) },
  (_, i) => i + 1,
);
const MODES = ['mutual', 'mutual', 'server', 'plain'] as const;

const oneOf = <const T>(...values: T[]) => fc.constantFrom(...values);
const anyChange: fc.Arbitrary<Change> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ issuer: oneOf(...ISSUERS) }) },
  { weight: 4, arbitrary: oneOf('new CA', 'roll back', 'roll back', 'new leaves') },
  { weight: 2, arbitrary: oneOf('new credentials', 'no clients', 'old CA', 'old Secrets') },
  fc.record({ mode: oneOf(...MODES) }),
  fc.record({ members: oneOf(1, 3, 5) }),
  fc.record({ days: fc.integer({ min: 1, max: 115 }) }),
  fc.record({ san: oneOf('a.example.com', '10.0.0.5') }),
  fc.record({ lost: oneOf('ca', 'tls', 'peer-tls', 'client-tls', 'server-issued') }),
);
const anyStep = fc.record({
  change: anyChange,
  crashAfter: fc.option(fc.integer({ min: 0, max: 14 }), { nil: undefined, freq: 2 }),
  isAfterwards: fc.boolean(),
  /** Whether the next change is made before another job has finished this one. */
  isOvertaken: fc.boolean(),
});

test.each(ISSUERS.flatMap((issuer) => SEEDS.map((seed) => ({ issuer, seed }))))(
  'nobody is locked out and nothing retired returns: from $issuer, seed $seed',
  async ({ issuer, seed }) => {
    const options = { seed: seed * ISSUERS.length + ISSUERS.indexOf(issuer), numRuns: 7 };
    const story = await Story.install(issuer, MODES[(seed - 1) % MODES.length]!, seed);
    for (const { change, crashAfter, isAfterwards, isOvertaken } of await fc.sample(
      anyStep,
      options,
    )) {
      await story.make(change);
      story.cluster.api.crash =
        crashAfter === undefined ? undefined : { writesLeft: crashAfter, isAfterwards };
      await (isOvertaken ? story.runOnce() : story.finish());
    }
    await story.finish();
  },
);

test.each<[(typeof ISSUERS)[number], Change[]]>([
  ['self', ['new CA', 'old Secrets', 'old CA', { issuer: 'cert-manager' }, 'roll back']],
  ['cert-manager', ['new CA', 'roll back', 'old CA', { lost: 'ca' }, 'old Secrets']],
  [
    'cert-manager',
    ['new credentials', 'roll back', 'roll back', 'no clients', 'roll back', 'new CA'],
  ],
  ['own Issuer', ['new CA', 'old CA', { issuer: 'self' }, 'roll back']],
  ['provided', ['new CA', 'old CA', 'old Secrets', { issuer: 'cert-manager' }, 'roll back']],
])('with %s: %j', async (issuer, changes) => {
  const story = await Story.install(issuer, 'mutual', 1);
  for (const change of changes) {
    await story.make(change);
    await story.finish();
  }
  expect(story.cluster.retiredCas.size).toBeGreaterThan(0);
});

test.each(['self', 'cert-manager'] as const)(
  'two concurrent Jobs do not interfere, even if one has an old configuration: %s',
  async (issuer) => {
    const story = await Story.install(issuer, 'plain', 3);
    const old = story.job();
    await story.make({ mode: 'mutual' });
    await story.make('new CA');
    await Promise.allSettled([old.run(), story.runOnce()]);
    await story.finish();
    await story.make('new CA');
    await Promise.all([story.runOnce(), story.runOnce()]);
    await story.finish();
    expect(story.lines.some((line) => line.startsWith('conflict with another writer'))).toBe(true);
    expect(story.cluster.retiredCas.size).toBe(1);
  },
);

test.each(ISSUERS)(
  'real handshakes succeed between the stages of a rotation: %s',
  async (issuer) => {
    const story = await Story.install(issuer, 'mutual', 7, Date.now());
    const { api } = story.cluster;
    const seen: Sides[] = [story.sides];
    const before = api.onWrite;
    api.onWrite = () => {
      before();
      seen.push(story.sides);
    };
    await story.make('new CA');
    story.events.length = 0;
    await story.finish();
    expect(story.events.filter((reason) => /Rotation|Trust|Leaves/.test(reason))).toEqual([
      'RotationStarted',
      'TrustWidened',
      'LeavesReissued',
      'RotationDone',
    ]);
    // The stages that members can be at, at the same time: any two within one stage of the
    // rotation.
    const stages = stagesOf(seen);
    expect(stages.length).toBe(4);
    for (const [i, stage] of stages.entries()) {
      for (const other of stages.slice(i, i + 2)) {
        const name = 'binnacle-0.binnacle-headless.c.svc.cluster.local';
        expect(await handshake(stage.peer, other.peer, name)).toBeUndefined();
        expect(await handshake(other.peer, stage.peer, name)).toBeUndefined();
        expect(await handshake(stage.server, other.client, name)).toBeUndefined();
        expect(await handshake(other.server, stage.client, name)).toBeUndefined();
      }
    }
    expect(await handshake(stages[0]!.server, stages[3]!.client, 'localhost')).toMatch(
      /server: |client: /,
    );
  },
);

/** Those in which all three Secrets are at the same point. */
function stagesOf(seen: readonly Sides[]): Sides[] {
  const stages = new Map<string, Sides>();
  for (const sides of seen) {
    const points = Object.values(sides).map(({ pair, bundle }) => {
      const cas = readableCertificates(bundle);
      return [cas.map(idOf).sort(), anchorsOf(pair, cas).map(idOf)].join(' ');
    });
    if (new Set(points).size === 1) stages.set(points[0]!, sides);
  }
  return [...stages.values()];
}
