// Time in which the leader cannot process renewals does not count against a lease.
import { expect, test } from 'vitest';
import { LeaseGrantRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { memberOn, Story } from '../testing/story.ts';

const RENEWED = 1n;
const ABANDONED = 2n;

test.each([
  ['a single member', 1, 'all', 30_000],
  ['all three members', 3, 'all', 30_000],
  ['the leader, until it is replaced', 3, 'leader', 30_000],
  ['the leader, for less than an election timeout', 3, 'leader', 900],
  ['both followers', 3, 'followers', 30_000],
] as const)('a lease outlives a pause of %s', async (_, members, who, pauseMs) => {
  const story = new Story({ members });
  const { hosts } = story.cluster;
  await story.start(hosts);
  const { leader } = story;
  for (const id of [RENEWED, ABANDONED]) {
    const leaseGrant = LeaseGrantRequest.create({ id, ttl: 5 });
    await story.result(memberOn(leader).propose({ leaseGrant }));
  }
  // Like a client, which tries again if the leader turns out to have been replaced.
  const renew = () =>
    void memberOn(story.leader)
      .timekeeper.renew(RENEWED)
      .catch(() => {});
  await story.forMs(pauseMs < 1_000 ? 4_400 : 1_000);
  for (const host of hosts)
    if (who === 'all' || (who === 'leader') === (host === leader)) host.pauseFor(pauseMs);
  for (let passedMs = 0; passedMs < pauseMs + 15_000; passedMs += 100) {
    await story.forMs(100);
    if (story.cluster.leader()?.process?.clock.isPaused === false) renew();
  }
  for (const host of hosts)
    expect(
      memberOn(host)
        .timekeeper.list()
        .map(({ id }) => id),
    ).toEqual([RENEWED]);
});
