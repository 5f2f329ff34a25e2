// Audits changes that no request describes: membership changes, whether made by a client or a pod,
// and keys deleted with a lease. The member that executes the change records it.
import { formatId, GrpcStatus, messageOf } from '../../../foundation/base/index.ts';
import { memberChangeFromBytes, memberFromJson } from '../../apply/index.ts';
import type { Lease, LeaseEnd, LeaseJournal } from '../../lease/index.ts';
import { ConfChangeType, type ConfChange } from '../../../foundation/wire/gen/raft.ts';
import type { MemberJournal, ObservedMember } from '../member.ts';
import { codeOf } from './call-records.ts';
import { MAX_LISTED_BYTES } from './changes.ts';
import { Level, type Policy } from './policy.ts';
import type { Records } from './records.ts';
import { quoted, textOfKey } from './texts.ts';

const SHOWN_KEYS = 100;
/** The policy verbs that match the end of a lease. */
const LEASE_VERBS = ['lease-revoke', 'delete', 'write'];
const NO_USER = '';

export interface ClusterEventsDeps {
  readonly records: Records;
  readonly policy: () => Policy;
  readonly member: Pick<ObservedMember, 'membership' | 'isLeader' | 'store'>;
}

export class ClusterEvents implements LeaseJournal {
  private readonly deps: ClusterEventsDeps;

  constructor(deps: ClusterEventsDeps) {
    this.deps = deps;
  }

  readonly reconfigured: MemberJournal = async (change, reason, execute) => {
    const { records, member } = this.deps;
    const { event, ...more } = describe(change);
    // A newly added member has not published its name yet.
    const name = member.membership.get(change.nodeId)?.name || undefined;
    const fields = { id: formatId(change.nodeId), name, ...more };
    const about = `"event":"${event}",${JSON.stringify({ ...fields, reason }).slice(1, -1)}`;
    let of = '';
    if (records.isBlocking) {
      const first = records.add(`${about},"stage":"asked"`);
      await records.written(first, GrpcStatus.Unavailable, 'the request was not executed');
      of = `,"of":${first}`;
    }
    try {
      await execute();
      records.add(`${about}${of},"code":"OK"`);
    } catch (error) {
      const text = quoted(messageOf(error));
      records.add(`${about}${of},"code":"${codeOf(error)}","error":${text}`);
      throw error;
    }
  };

  /**
   * Leases expire even if the log cannot be written. Otherwise a client waiting for a lock would be
   * waiting for the disk.
   */
  expire(leases: readonly Lease[]): Promise<void> | undefined {
    const { records } = this.deps;
    if (!records.isBlocking) return undefined;
    let last = 0;
    for (const lease of leases) {
      const about = this.about(lease, 'expired', lease.sortedKeys());
      if (about !== undefined) last = records.add(`${about},"stage":"asked"`);
    }
    if (last === 0) return undefined;
    return records.written(last, GrpcStatus.Unavailable, '')?.catch(() => {});
  }

  /** All members apply the revocation, but only the leader records it. */
  ended(lease: Lease, keys: readonly string[], reason: LeaseEnd): void {
    const { records, member } = this.deps;
    if (!member.isLeader) return;
    const about = this.about(lease, reason, keys);
    if (about !== undefined) records.add(`${about},"revision":${member.store.revision}`);
  }

  /**
   * Returns undefined if the policy selects none of the deleted keys.
   * @param keys in byte order
   */
  private about({ id }: Lease, reason: LeaseEnd, keys: readonly string[]): string | undefined {
    const [first] = keys;
    if (first === undefined) return undefined;
    const policy = this.deps.policy();
    const all = { key: first, end: `${keys.at(-1)}\0` };
    if (policy.levelOf(NO_USER, LEASE_VERBS, all) === Level.none) return undefined;
    const shown = firstKeys(keys)
      .filter((key) => policy.levelOf(NO_USER, LEASE_VERBS, { key, end: '' }) !== Level.none)
      .map((key) => `{"key":${textOfKey(key)}}`);
    const why = reason === undefined ? '' : `,"reason":"${reason}"`;
    const named = shown.length === 0 ? '' : `,"keys":[${shown.join()}]`;
    return `"event":"lease-end","lease":"${formatId(id)}"${why},"keyCount":${keys.length}${named}`;
  }
}

function firstKeys(keys: readonly string[]): readonly string[] {
  let count = 0;
  for (let bytes = 0; count < Math.min(keys.length, SHOWN_KEYS) && bytes < MAX_LISTED_BYTES;)
    bytes += keys[count++]!.length;
  return keys.slice(0, count);
}

interface Description {
  /** Matches the verb of the corresponding request. */
  readonly event: string;
  readonly peerUrls?: readonly string[];
  readonly isLearner?: boolean;
}

function describe({ type, context }: ConfChange): Description {
  switch (type) {
    case ConfChangeType.ConfChangeRemoveNode:
      return { event: 'member-remove' };
    case ConfChangeType.ConfChangeUpdateNode: {
      const { peerUrls } = memberFromJson(Buffer.from(context).toString());
      return { event: 'member-update', peerUrls };
    }
    default: {
      const { member, isPromote } = memberChangeFromBytes(context);
      if (isPromote) return { event: 'member-promote' };
      return { event: 'member-add', peerUrls: member.peerUrls, isLearner: member.isLearner };
    }
  }
}
