// Kills and pauses members under load. No acknowledged write may be lost, and the history must be
// linearizable. CHAOS_SECONDS extends the run.
import { expect, test } from 'vitest';
import { sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { distributionOf, findLeader, timeUntilServing } from './leadership.ts';
import { repeat, restartOf, TEST_TIMEOUT_MS, underLoad } from './under-load.ts';

/** An election takes one to two seconds, or longer on a busy machine. */
const FAILOVER_LIMIT_MS = 4_000;

test(
  'repeated kill -9 of the leader',
  async () => {
    const failoversMs: number[] = [];
    await underLoad({ members: 3 }, async (all) => {
      await repeat(2, async () => {
        const leader = await findLeader(all);
        await sleep(200);
        await leader.kill();
        failoversMs.push(await timeUntilServing(all));
        await restartOf([leader], all);
      });
    });
    console.log(distributionOf(failoversMs));
    expect(Math.min(...failoversMs)).toBeLessThan(FAILOVER_LIMIT_MS);
  },
  TEST_TIMEOUT_MS,
);

test(
  'kill -9 of any member or of all at once, and a paused leader',
  async () => {
    await underLoad({ members: 3 }, async (all) => {
      await repeat(3, async (index) => {
        await sleep(200);
        if (index % 3 === 0) {
          const member = all.member(Math.floor(Math.random() * 3));
          await member.kill();
          await sleep(200);
          await restartOf([member], all);
        } else if (index % 3 === 1) {
          await Promise.all(all.members.map((member) => member.kill()));
          await restartOf(all.members, all);
        } else {
          const leader = await findLeader(all);
          leader.pause();
          await timeUntilServing(all);
          leader.resume();
          await sleep(200);
        }
      });
    });
  },
  TEST_TIMEOUT_MS,
);

test(
  'repeated kill -9 of the only member',
  async () => {
    await underLoad({ members: 1 }, async (all) => {
      const member = all.member(0);
      await repeat(3, async () => {
        await sleep(50 + Math.random() * 200);
        await member.kill();
        await restartOf([member], all);
      });
    });
  },
  TEST_TIMEOUT_MS,
);
