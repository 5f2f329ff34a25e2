// The `binnacle.Migration` gRPC service. The cluster version is the only state of a migration, so
// finalizing is one log entry, which holds for all members and survives restarts.
import { headerOf, unary, type Registration } from '../../api/index.ts';
import {
  clusterVersionOf,
  compareVersions,
  majorMinor,
  GrpcStatus,
  StatusError,
  formatId,
} from '../../../foundation/base/index.ts';
import {
  MigrationService,
  type MigrationResponse,
} from '../../../foundation/wire/gen/migration.ts';
import { ETCD_VERSION } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';
import { localVersion } from './member-version.ts';

const FINAL_VERSION = clusterVersionOf(ETCD_VERSION);

export function migrationService(member: Member, calls: PeerCalls): Registration[] {
  return [
    unary(MigrationService.status, async (_request, call) => {
      await member.access.requireLogin(call);
      return statusOf(member, calls);
    }),
    unary(MigrationService.finalize, async (_request, call) => {
      await member.access.requireRoot(call);
      await member.linearizableRead();
      const status = await statusOf(member, calls);
      if (status.clusterVersion === FINAL_VERSION && status.downgradeVersion === '') return status;
      const obstacle = obstacleTo(status);
      if (obstacle !== undefined) {
        const message = `cannot finalize the migration: ${obstacle}`;
        throw new StatusError(GrpcStatus.FailedPrecondition, message);
      }
      await member.propose({ clusterVersionSet: { ver: FINAL_VERSION } });
      return { ...status, header: headerOf(member), clusterVersion: FINAL_VERSION };
    }),
  ];
}

async function statusOf(member: Member, calls: PeerCalls): Promise<MigrationResponse> {
  const { membership, localId } = member;
  const members = await Promise.all(
    membership.list().map(async ({ id, name, peerUrls }) => {
      const found = id === localId ? localVersion(member) : await calls.version(peerUrls);
      const { implemented: version = '', keepsClusterVersion = false } = found ?? {};
      return { id, name, version, keepsClusterVersion, peerUrls: [...peerUrls] };
    }),
  );
  return {
    header: headerOf(member),
    clusterVersion: membership.clusterVersion ?? '',
    finalVersion: FINAL_VERSION,
    downgradeVersion: membership.downgrade.targetVersion,
    members,
  };
}

/** An older etcd crashes when it applies the new version, and an unreachable member may be one. */
function obstacleTo({ downgradeVersion, members }: MigrationResponse): string | undefined {
  if (downgradeVersion !== '')
    return `a downgrade to ${majorMinor(downgradeVersion)} is in progress. Run \`binnacle ctl downgrade cancel\` first`;
  const problems = members.flatMap(({ id, name, version }) => {
    const title = `member ${name || formatId(id)}`;
    if (version === '') return `${title} is unreachable`;
    return compareVersions(version, FINAL_VERSION) < 0 ? `${title} runs etcd ${version}` : [];
  });
  if (problems.length === 0) return undefined;
  return `${problems.join(', ')}. Start every member on Binnacle, or remove it from the cluster`;
}
