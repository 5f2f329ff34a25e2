/** Finds and moves the leader of a cluster. */
import type { TestMember } from '../../support/member.ts';
import type { Cluster } from './workload.ts';

export async function leaderOf(cluster: Cluster): Promise<TestMember> {
  // The member IDs lose precision as numbers, but stay distinct.
  const statuses = JSON.parse(await cluster.ctl('endpoint', 'status', '-w', 'json')) as {
    Endpoint: string;
    Status: { header: { member_id: number }; leader: number };
  }[];
  const found = statuses.find(({ Status }) => Status.header.member_id === Status.leader);
  const leader = cluster.members.find(({ clientUrl }) => clientUrl === found?.Endpoint);
  if (leader === undefined) throw new Error('the cluster has no leader');
  return leader;
}

export async function moveLeaderTo(target: TestMember, cluster: Cluster): Promise<void> {
  const members = (await cluster.ctl('member', 'list')).split('\n').map((line) => line.split(', '));
  const [id = ''] = members.find(([, , name]) => name === target.name) ?? [];
  await cluster.ctl('move-leader', id);
}
