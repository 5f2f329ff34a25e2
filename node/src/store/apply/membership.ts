// The cluster membership as of the applied log. Every change produces a new `Roster`. Only its
// differences from the previous one are stored and logged.
import {
  majorMinor,
  SILENT_LOGGER,
  formatId,
  present,
  textFromUtf8,
  utf8FromText,
} from '../../foundation/base/index.ts';
import type { ClusterId, Logger, MemberId } from '../../foundation/base/index.ts';
import type { RecordBucket } from '../storage/index.ts';
import type { ConfChange } from '../../foundation/wire/gen/raft.ts';
import { isStarted, jsonFromMember, jsonFromMembers, type ClusterMember } from './member-json.ts';
import { checkChange, type Roster } from './roster.ts';
import type { BackendView } from './store-view.ts';
import { CLUSTER_VERSION_KEY, storedIn, byId } from './stored-members.ts';
import type { V2Content } from './v2-content.ts';
import { v2StoreOf } from './v2-store.ts';

const DOWNGRADE_KEY = utf8FromText('downgrade');

export interface DowngradeInfo {
  readonly enabled: boolean;
  readonly targetVersion: string;
}

export interface MembershipOptions {
  readonly clusterId: ClusterId;
  readonly localId: MemberId;
  readonly maxLearners: number;
  readonly logger: Logger;
}

export class Membership {
  readonly clusterId: ClusterId;
  readonly localId: MemberId;
  /** For example `3.7.0`. Undefined until the leader has set it. */
  clusterVersion: string | undefined;
  downgrade: DowngradeInfo = { enabled: false, targetVersion: '' };
  private readonly options: MembershipOptions;
  private roster: Roster = { members: new Map(), removed: new Set() };
  private backend: { bucket(name: string): Pick<RecordBucket, 'put' | 'delete'> } | undefined;

  constructor(options: MembershipOptions) {
    this.clusterId = options.clusterId;
    this.localId = options.localId;
    this.options = options;
  }

  /** Loads the membership from `backend`, which also receives all later changes. */
  recover(backend: BackendView): void {
    const { clusterVersion, ...roster } = storedIn(backend);
    this.backend = backend;
    this.roster = roster;
    this.clusterVersion = clusterVersion;
    this.downgrade = downgradeFrom(backend.bucket('cluster').get(DOWNGRADE_KEY));
  }

  /** Creates a membership with the given content that neither stores nor logs its changes. */
  scratch({ members, removed }: Pick<V2Content, 'members' | 'removed'>): Membership {
    const other = new Membership({ ...this.options, logger: SILENT_LOGGER });
    other.backend = { bucket: () => ({ put() {}, delete() {} }) };
    other.roster = {
      members: new Map(members.map((one) => [one.id, one])),
      removed: new Set(removed),
    };
    return other;
  }

  /** Makes the stored members equal to those of `actual`. */
  correct(actual: Membership): void {
    const before = jsonFromMembers(this.list());
    const after = jsonFromMembers(actual.list());
    if (before === after) return;
    this.adopt(actual.roster);
    this.options.logger.warn('corrected the members in the database from the v2 store', {
      before,
      after,
    });
  }

  /** Sorted by ID. */
  list(): ClusterMember[] {
    return byId(this.roster.members.values());
  }

  get(id: MemberId): ClusterMember | undefined {
    return this.roster.members.get(id);
  }

  voters(): ClusterMember[] {
    return this.list().filter((member) => !member.isLearner);
  }

  isRemoved(id: MemberId): boolean {
    return this.roster.removed.has(id);
  }

  /** The membership in the v2 store format that etcd 3.6 needs. */
  toV2Store(): Uint8Array {
    return v2StoreOf(this.list(), this.roster.removed, this.clusterVersion);
  }

  get isLocalLearner(): boolean {
    return this.roster.members.get(this.localId)?.isLearner === true;
  }

  /** @throws EtcdError if the change is invalid for the current membership */
  validate(change: ConfChange): void {
    checkChange(this.roster, change, this.options.maxLearners);
  }

  add(member: ClusterMember): void {
    this.adopt({ ...this.roster, members: new Map(this.roster.members).set(member.id, member) });
  }

  remove(id: MemberId): void {
    const members = new Map([...this.roster.members].filter(([other]) => other !== id));
    this.adopt({ members, removed: new Set(this.roster.removed).add(id) });
  }

  promote(id: MemberId): void {
    this.amend(id, { isLearner: false });
  }

  updatePeerUrls(id: MemberId, peerUrls: readonly string[]): void {
    this.amend(id, { peerUrls });
  }

  /** Applies a member's published attributes. Ignored if the member has been removed meanwhile. */
  updateAttributes(id: MemberId, name: string, clientUrls: readonly string[]): void {
    if (this.get(id) !== undefined || !this.isRemoved(id)) this.amend(id, { name, clientUrls });
  }

  setClusterVersion(version: string): void {
    const from = this.clusterVersion;
    const to = majorMinor(version);
    if (from === undefined)
      this.log('the cluster has agreed on its first version', { 'cluster-version': to });
    else this.log('the cluster version has changed', { from: majorMinor(from), to });
    this.clusterVersion = version;
    this.store('cluster', CLUSTER_VERSION_KEY, version);
  }

  setDowngrade(info: DowngradeInfo): void {
    this.downgrade = info;
    const json = JSON.stringify({ 'target-version': info.targetVersion, enabled: info.enabled });
    this.store('cluster', DOWNGRADE_KEY, json);
  }

  /** A single member may always add another, because that is how a cluster is rebuilt. */
  get canAddVoter(): boolean {
    const started = this.voters().map(isStarted);
    return isMajority(started.length === 1 ? started : [...started, false]);
  }

  canRemoveVoter(id: MemberId): boolean {
    return isMajority(this.voters().flatMap((one) => (one.id === id ? [] : isStarted(one))));
  }

  /** The learner being promoted counts as started. */
  get canPromote(): boolean {
    return isMajority([...this.voters().map(isStarted), true]);
  }

  private amend(id: MemberId, fields: Partial<ClusterMember>): void {
    this.add({ ...present(this.get(id), `change of unknown member ${formatId(id)}`), ...fields });
  }

  private adopt(next: Roster): void {
    const { members, removed } = this.roster;
    this.roster = next;
    for (const id of new Set([
      ...members.keys(),
      ...next.members.keys(),
      ...removed,
      ...next.removed,
    ])) {
      const key = utf8FromText(formatId(id));
      const isRemoved = next.removed.has(id);
      if (isRemoved !== removed.has(id))
        this.store('members_removed', key, isRemoved ? 'removed' : undefined);
      const before = members.get(id);
      const after = next.members.get(id);
      if (before === after) continue;
      this.store('members', key, after && jsonFromMember(after));
      const { name, peerUrls, isLearner } = (after ?? before)!; // they differ, so one exists
      const fields = {
        'member-id': formatId(id),
        'member-name': name,
        'peer-urls': peerUrls,
        'is-learner': isLearner,
      };
      this.log(`${before && after ? 'updated' : after ? 'added' : 'removed'} member`, fields);
    }
  }

  private store(name: string, key: Uint8Array, text: string | undefined): void {
    const bucket = present(this.backend, 'membership has a backend before it changes').bucket(name);
    if (text === undefined) bucket.delete(key);
    else bucket.put(key, utf8FromText(text));
  }

  private log(message: string, fields: Parameters<Logger['info']>[1]): void {
    const ids = {
      'cluster-id': formatId(this.clusterId),
      'local-member-id': formatId(this.localId),
    };
    this.options.logger.info(message, { ...ids, ...fields });
  }
}

const isMajority = (votes: readonly boolean[]): boolean =>
  votes.filter(Boolean).length >= quorumOf(votes.length);

export function quorumOf(members: number): number {
  return Math.floor(members / 2) + 1;
}

function downgradeFrom(value: Uint8Array | undefined): DowngradeInfo {
  if (value === undefined) return { enabled: false, targetVersion: '' };
  // JSON objects have string keys.
  const parsed = JSON.parse(textFromUtf8(value) ?? '{}') as Record<string, unknown>;
  return {
    enabled: parsed['enabled'] === true,
    targetVersion: String(parsed['target-version'] ?? ''),
  };
}
