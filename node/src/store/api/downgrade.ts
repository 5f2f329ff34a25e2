// Downgrades to the previous etcd minor version: the cluster version is lowered first, and then
// members can be replaced one at a time. Both versions use the same on-disk format. A request with
// several defects is rejected for the same one as in etcd.
import { clusterVersionOf, EtcdError } from '../../foundation/base/index.ts';
import { DowngradeInfoSetRequest } from '../../foundation/wire/gen/membership.ts';
import {
  DowngradeAction,
  DowngradeResponse,
  type DowngradeRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { headerOf, type MemberApi } from './member-api.ts';

/**
 * @throws EtcdError if the version is invalid or not the previous minor version, or a downgrade is
 * already in progress
 */
export async function handleDowngrade(
  member: MemberApi,
  { action, version }: DowngradeRequest,
): Promise<DowngradeResponse> {
  if (action === DowngradeAction.CANCEL) await cancel(member);
  else {
    const target = minorVersion(version);
    if (target === undefined) throw new EtcdError('WrongDowngradeVersionFormat');
    await validate(member, target);
    if (action === DowngradeAction.ENABLE) await set(member, { enabled: true, ver: target });
  }
  const { clusterVersion = '' } = member.membership;
  return { header: headerOf(member), version: clusterVersion.replace(/\.\d+$/, '') };
}

async function validate(member: MemberApi, target: string): Promise<void> {
  if (member.membership.clusterVersion === undefined)
    throw new EtcdError('ClusterVersionUnavailable');
  await member.linearizableRead();
  const { clusterVersion, downgrade } = member.membership;
  if (target !== clusterVersionOf(clusterVersion ?? '', 1))
    throw new EtcdError('InvalidDowngradeTargetVersion');
  if (downgrade.enabled) throw new EtcdError('DowngradeInProcess');
}

/** As in etcd, this succeeds even if no downgrade is in progress. */
async function cancel(member: MemberApi): Promise<void> {
  await member.linearizableRead();
  if (member.membership.downgrade.enabled) await set(member, { enabled: false });
}

async function set(member: MemberApi, info: Partial<DowngradeInfoSetRequest>): Promise<void> {
  await member.propose({ downgradeInfoSet: DowngradeInfoSetRequest.create(info) });
}

/** Maps `3.6` and `3.6.12` to `3.6.0`. Returns undefined for an invalid version. */
function minorVersion(text: string): string | undefined {
  const [, minor] = /^(\d+\.\d+)(\.\d+([-+].+)?)?$/.exec(text) ?? [];
  return minor === undefined ? undefined : `${minor}.0`;
}
