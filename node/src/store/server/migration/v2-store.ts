// Takes over from the v2 store of etcd 3.5 and earlier. Those versions treat it as the source of
// truth for the membership, and their database can be wrong: before 3.5.20 it kept promoted members
// as learners, and a restore could leave the members of the previous cluster in it.
import {
  entryRequest,
  v2ContentOf,
  type Membership,
  type V2Content,
  type ConsistentIndex,
} from '../../apply/index.ts';
import { compareVersions, messageOf } from '../../../foundation/base/index.ts';
import type { SnapshotFiles, WalState } from '../../storage/index.ts';
import { EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';
import { ConfigError, MIN_CLUSTER_VERSION, type ServerConfig } from '../../server-flags/index.ts';
import { replayChange } from '../member/change-members.ts';
import { assertNoV2Keys } from './v2-keys.ts';

function usesV2Store({ clusterVersion = MIN_CLUSTER_VERSION }: Membership): boolean {
  return clusterVersion !== MIN_CLUSTER_VERSION && compareVersions(clusterVersion, '3.6.0') < 0;
}

export interface OpenedData {
  readonly config: ServerConfig;
  readonly membership: Membership;
  readonly consistentIndex: ConsistentIndex;
  readonly files: SnapshotFiles;
  /** The newest snapshot, and the log after it. */
  readonly snapshot: { readonly index: number; readonly term: number };
  readonly log: Pick<WalState, 'entries' | 'hardState'>;
}

/**
 * Call before the membership is used.
 * @throws ConfigError if v2 keys would be lost
 */
export async function adoptV2Store(opened: OpenedData): Promise<void> {
  const { config, membership, consistentIndex, snapshot, log } = opened;
  if (!usesV2Store(membership)) return;
  const content = await contentOf(opened);
  assertNoV2Keys(config, content?.keys ?? [], log.entries);
  const applied = log.entries.filter(({ index }) => index <= consistentIndex.index);
  const last = applied.at(-1) ?? snapshot;
  if (last.index !== consistentIndex.index) return;
  // After a power failure, the log can lack entries that the database has.
  const isSameHistory = last.index <= log.hardState.commit || last.term === consistentIndex.term;
  if (content === undefined || !isSameHistory) return;
  const replayed = membership.scratch(content);
  for (const entry of applied) replay(replayed, entry);
  membership.correct(replayed);
}

/**
 * Call after loading the database of a received snapshot.
 * @throws ConfigError if v2 keys would be lost
 */
export function adoptReceivedV2Store(
  config: ServerConfig,
  membership: Membership,
  data: Uint8Array,
): void {
  if (!usesV2Store(membership) || data.length === 0) return;
  const content = v2ContentOf(data);
  assertNoV2Keys(config, content.keys);
  membership.correct(membership.scratch(content));
}

/** Undefined if the member exited between receiving a snapshot and saving its file. */
async function contentOf({ config, files, snapshot }: OpenedData): Promise<V2Content | undefined> {
  if (snapshot.index === 0) return { members: [], removed: [], keys: new Set() };
  try {
    const found = await files.load(snapshot);
    return found && v2ContentOf(found.data);
  } catch (error) {
    if (config.dropsV2Keys) return undefined;
    throw new ConfigError(
      `cannot check whether the cluster has keys in etcd's v2 store: ${messageOf(error)}. If it has none, set --v2-deprecation=write-only-drop-data`,
    );
  }
}

function replay(membership: Membership, { type, data }: Entry): void {
  if (type === EntryType.EntryNormal) {
    const { memberId, memberAttributes } = entryRequest(data).clusterMemberAttrSet ?? {};
    if (memberId === undefined || membership.get(memberId) === undefined) return;
    const { name = '', clientUrls = [] } = memberAttributes ?? {};
    membership.updateAttributes(memberId, name, clientUrls);
    return;
  }
  replayChange(membership, data);
}
