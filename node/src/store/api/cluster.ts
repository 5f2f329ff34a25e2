// The Cluster service: lists and changes the members.
import { EtcdError } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../apply/index.ts';
import { ClusterService, type Member } from '../../foundation/wire/gen/rpc.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { unary, type Registration } from './registration.ts';

export function clusterService(member: MemberApi): Registration[] {
  const { access } = member;
  const members = () => member.membership.list().map(wireMember);
  // Membership is not tied to a revision, and etcd reports none.
  const header = () => ({ ...headerOf(member), revision: 0 });
  return [
    unary(ClusterService.memberAdd, async (request, call) => {
      const urls = peerUrlsOf(request).sort();
      await access.requireRoot(call);
      const added = await member.addMember(urls, request.isLearner);
      return { header: header(), member: wireMember(added), members: members() };
    }),
    unary(ClusterService.memberRemove, async (request, call) => {
      await access.requireRoot(call);
      await member.removeMember(request.id);
      return { header: header(), members: members() };
    }),
    unary(ClusterService.memberUpdate, async (request, call) => {
      const urls = peerUrlsOf(request);
      await access.requireRoot(call);
      await member.updateMember(request.id, urls);
      return { header: header(), members: members() };
    }),
    unary(ClusterService.memberList, async (request, call) => {
      if (request.linearizable) await member.linearizableRead();
      await access.requireLogin(call);
      return { header: header(), members: members() };
    }),
    unary(ClusterService.memberPromote, async (request, call) => {
      await access.requireRoot(call);
      await member.promoteMember(request.id);
      return { header: header(), members: members() };
    }),
  ];
}

function wireMember(member: ClusterMember): Member {
  return {
    id: member.id,
    name: member.name,
    peerUrls: [...member.peerUrls],
    clientUrls: [...member.clientUrls],
    isLearner: member.isLearner,
  };
}

/** A character of a host name. */
const NAME = String.raw`([\w.~-]|\P{ASCII})`;
const IPV6 = String.raw`\[(?<ipv6>[\da-fA-F:]+)(%25[\w.~-]+)?\]`;
const PEER_URL = new RegExp(
  String.raw`^(https?://(${NAME}*|${IPV6}):\d+|unixs?://(${NAME}|/)+(:\d+)?)$`,
  'u',
);

/**
 * Validates peer URLs like etcd's types.NewURLs. An etcd member that applies any other URL crashes
 * and cannot restart.
 * @throws EtcdError MemberBadURLs
 */
function peerUrlsOf({ peerUrls }: { readonly peerUrls: readonly string[] }): string[] {
  const urls = peerUrls.map((url) => url.trim());
  if (urls.length === 0 || !urls.every(isPeerUrl)) throw new EtcdError('MemberBadURLs');
  return urls;
}

function isPeerUrl(url: string): boolean {
  const match = PEER_URL.exec(url);
  const address = match?.groups?.['ipv6'];
  return match !== null && (address === undefined || isIpv6(address));
}

/** Accepts eight groups, or fewer with a single `::`. */
function isIpv6(address: string): boolean {
  const halves = address.split('::');
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  const hasAll = halves.length === 1 ? groups.length === 8 : groups.length < 8;
  return hasAll && halves.length <= 2 && groups.every((group) => /^[\da-fA-F]{1,4}$/.test(group));
}
