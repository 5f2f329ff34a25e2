// What must hold between the members in every state.
import { assert } from '../../../node/src/base/index.ts';
import type { MemberState } from './graph.ts';

export function checkCluster(members: readonly MemberState[]): void {
  for (const member of members) {
    const others = members.filter((one) => one !== member);
    for (const term of member.ledTerms)
      assert(!others.some(({ ledTerms }) => ledTerms.has(term)), 'a term has one leader');
    const removals = member.log.flatMap((name, at) => (name.includes('remove') ? [at] : []));
    assert(
      removals.filter((at) => at >= member.committed.length).length <= 1,
      'members change one at a time',
    );
    if (member.leads > 0 && removals.length === 0)
      assert(
        others.some(({ votes }) => votes.get(member.leads) === member.id),
        'a quorum has voted for a leader',
      );
    const payloads = member.log.map((name) => name.split(':')[1]).filter(Number);
    assert(new Set(payloads).size === payloads.length, 'a proposal enters a log once');
    let voters = members;
    member.committed.forEach(({ name, term }, at) => {
      for (const { committed, leads, log } of members) {
        assert((committed[at]?.name ?? name) === name, 'members commit the same entries');
        assert(leads < term || log[at] === name, 'a leader has all committed entries');
      }
      const holders = members.filter(({ stored }) => stored[at] === name);
      assert(2 * holders.length > voters.length, "a committed entry is on a quorum's disks");
      voters = voters.filter(({ id }) => !name.endsWith(`remove ${id}`));
    });
  }
}
