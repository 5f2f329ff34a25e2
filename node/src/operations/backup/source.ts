// Selects the member to take a snapshot from, and fingerprints its content.
import { formatId, messageOf } from '../../foundation/base/index.ts';
import type { Client, StatusResult } from '../../foundation/client/index.ts';
import type { ClusterAccess } from '../cluster-access/index.ts';
import { BackupError } from './errors.ts';
import type { ContentMark } from './manifest.ts';
import { isStalled } from './stalled-source.ts';
import { whileReachable } from './while-reachable.ts';

const REQUEST_TIMEOUT_MS = 3_000;

export interface SourceMember {
  readonly endpoint: string;
  readonly id: bigint;
  readonly name: string;
  readonly role: 'leader' | 'follower' | 'learner';
  readonly appliedIndex: number;
  readonly status: StatusResult;
  /** Set by `withProgress`. */
  readonly isStalled?: boolean;
}

/**
 * Returns the reachable members. Uses only local reads, so it works without quorum.
 * @throws BackupError Source if no member is reachable
 */
export async function surveyMembers(
  client: Client,
  timeoutMs = REQUEST_TIMEOUT_MS,
): Promise<SourceMember[]> {
  const given = client.endpoints;
  const names = new Map<bigint, string>();
  const advertised: string[] = [];
  let problem: unknown;
  try {
    // Take the first response, because a member that is down only fails after the timeout.
    const { members } = await Promise.any(
      given.map((endpoint) => client.cluster.list({ endpoint, serializable: true, timeoutMs })),
    );
    for (const { id, name, clientUrls } of members) {
      names.set(id, name);
      advertised.push(...clientUrls);
    }
  } catch (error) {
    problem = error instanceof AggregateError ? error.errors[0] : error;
  }
  const found = new Map<bigint, SourceMember>();
  // Query in parallel so that timeouts do not add up. Advertised URLs identify individual members.
  // The given endpoints may be a Service or a tunnel, but they work when the advertised names do
  // not resolve from here.
  const asked = [...new Set([...given, ...advertised])];
  for (const one of await Promise.all(asked.map((url) => ask(client, url, names, timeoutMs)))) {
    if (one !== undefined) found.set(one.id, one);
  }
  if (found.size === 0) {
    const reason = problem === undefined ? '' : `: ${messageOf(problem)}`;
    throw new BackupError('Source', `no member is reachable at ${given.join(', ')}${reason}`, {
      cause: problem,
    });
  }
  return [...found.values()];
}

async function ask(
  client: Client,
  endpoint: string,
  names: ReadonlyMap<bigint, string>,
  timeoutMs: number,
): Promise<SourceMember | undefined> {
  try {
    const status = await client.maintenance.status(endpoint, { timeoutMs });
    const id = status.header.memberId;
    const leads = status.leader !== 0n && status.leader === id;
    return {
      endpoint,
      id,
      name: names.get(id) || formatId(id),
      role: status.isLearner ? 'learner' : leads ? 'leader' : 'follower',
      appliedIndex: status.raftAppliedIndex,
      status,
    };
  } catch {
    return undefined;
  }
}

/** Adds whether each member advances, which its status does not show. */
export const withProgress = (
  members: readonly SourceMember[],
  access: Pick<ClusterAccess, 'tls'>,
): Promise<SourceMember[]> =>
  Promise.all(
    members.map(async (one) => ({ ...one, isStalled: await isStalled(one.endpoint, access) })),
  );

export const stalledLast = (a: SourceMember, b: SourceMember): number =>
  Number(a.isStalled === true) - Number(b.isStalled === true);

/**
 * Prefers the most up-to-date follower, because a snapshot costs disk reads and memory. The leader
 * is used only if no other voter advances. A member without a leader comes last, because the
 * cluster may have continued from other data without it.
 */
export function chooseMember(
  members: readonly SourceMember[],
  without: ReadonlySet<bigint> = new Set(),
): SourceMember | undefined {
  const isLed = ({ status }: SourceMember): number => Number(status.leader !== 0n);
  const rank = ({ role, appliedIndex }: SourceMember): number =>
    role === 'follower' ? appliedIndex + 1 : 0;
  return members
    .filter(({ id, role }) => role !== 'learner' && !without.has(id))
    .sort((a, b) => isLed(b) - isLed(a) || stalledLast(a, b) || rank(b) - rank(a))[0];
}

/**
 * Fingerprints a member's content at `revision`, or at its current revision. For the revision of a
 * compaction, the member returns the hash that it kept from before that compaction, with the
 * earlier `compactRevision`. Only the default is always computed from the current data.
 * @throws EtcdError Compacted, FutureRev
 */
export async function contentMark(
  client: Client,
  endpoint: string,
  revision = 0,
): Promise<ContentMark> {
  return whileReachable(client, endpoint, async (signal) => {
    // Hashing reads the whole store, so no fixed limit suits every size.
    const options = { timeoutMs: Infinity, signal };
    const hashed = await client.maintenance.hashKv(endpoint, { revision, ...options });
    const keys = await client.count('', {
      prefix: true,
      revision: hashed.hashRevision,
      serializable: true,
      endpoint,
      ...options,
    });
    const { hashRevision, compactRevision, hash } = hashed;
    return { revision: hashRevision, compactRevision, hash, keys };
  });
}
