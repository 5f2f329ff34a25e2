// The requests of an idle source's archiver and of its standby, which a cloud bills.
import { expect, test } from 'vitest';
import { Schedule } from './schedule.ts';

const MINUTES = 10;

test('an idle source and a standby of three send at most 34 requests a minute', async () => {
  const run = new Schedule(1, { listingDelayMs: 0 });
  const { east, west, north } = run;
  await run.start(false);
  north.kill();
  await run.settle(east);
  await run.wait(60_000);
  const before = east.bucket.requests;
  for (let second = 0; second < MINUTES * 60; second++) {
    await run.wait(1_000);
    for (const { progress } of west.pods)
      expect(progress).toMatchObject({ isDestinationSilent: false, isSourceSilent: false });
  }
  expect((east.bucket.requests - before) / MINUTES).toBeLessThanOrEqual(34);

  // A promotion does not wait for the next poll.
  const { requests } = east.bucket;
  west.promote = 'planned';
  await run.wait(2_000);
  expect(east.bucket.requests - requests).toBeGreaterThanOrEqual(6);
});
