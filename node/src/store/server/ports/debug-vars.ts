// GET /debug/vars: process and raft status for inspecting one member manually. Use /metrics for
// monitoring.
import { withoutSecrets } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';

export function debugVars(member: Member): string {
  const { term, leader, commitIndex, appliedIndex } = member.raft();
  const { rss, heapTotal, heapUsed, external } = process.memoryUsage();
  const vars = {
    cmdline: withoutSecrets(process.argv),
    memstats: { Sys: rss, HeapSys: heapTotal, HeapAlloc: heapUsed, OtherSys: external },
    'raft.status': {
      id: member.membership.localId.toString(16),
      term,
      commit: commitIndex,
      lead: leader.toString(16),
      applied: appliedIndex,
    },
  };
  return `${JSON.stringify(vars, undefined, 2)}\n`;
}
