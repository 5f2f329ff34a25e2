// The cluster state ConfigMap (<name>-cluster). It records, outside the volumes, which cluster the
// StatefulSet holds, so that an empty disk never bootstraps a second one. Creation is atomic, so
// only one pod can bootstrap.
import { hash, randomBytes } from 'node:crypto';
import {
  formatId,
  parseId,
  type ClusterId,
  type Installation,
} from '../../foundation/base/index.ts';
import type { StandbyState } from '../standby-state/index.ts';
import type { KubernetesApi, ObjectName } from './api.ts';
import { isBackupHold, type BackupHold } from './bootstrap-deployment.ts';
import { isKubernetesError } from './errors.ts';
import { CONFIG_MAPS, STATEFUL_SETS } from './resources.ts';
import { commonMetadataOf, runTimeMetadata } from './run-time-objects.ts';
import type { ConfigMap } from './types.ts';

/** Identifies a data set. */
export interface DataMark {
  readonly clusterId: ClusterId;
  /** Incremented by each restore and recovery. */
  readonly generation: number;
}

/** Its cluster ID and generation identify the current data. Older data is obsolete. */
export interface ClusterRecord extends DataMark {
  readonly version: 1;
  /** `founding` until the first member has created its WAL. Nothing is acknowledged before then. */
  readonly state: 'founding' | 'founded';
  /** The --initial-cluster-token, reused if the first member crashes while bootstrapping. */
  readonly token: string;
  /** Name of the member that bootstraps the cluster. The key is stored in the ConfigMap. */
  readonly founder: string;
  readonly foundedAt: string;
  /**
   * The pending restore or recovery request. It takes effect only when a member applies it, which
   * the member records before serving clients.
   */
  readonly order: RestoreRequest | null;
  /** The data of canceled requests, newest last. A volume may still hold such data. */
  readonly givenUp: readonly DataMark[];
  /**
   * This generation is an empty placeholder for a restore. It serves no clients and no member joins
   * it.
   */
  readonly placeholderGeneration?: number;
  /** A person asked for that restore. Otherwise it only assumes that no volume has data. */
  readonly isRestoreConfirmed?: true;
  /**
   * Why the first member does not bootstrap yet: a destination has not been checked for backups of
   * the cluster's name, or has some. Only while the state is `founding`.
   */
  readonly hold?: BackupHold | undefined;
  /** Absent unless the cluster has used the `standby` settings. */
  readonly standby?: StandbyState;
}

/** A request to switch to other data, identified by this cluster ID and generation. */
export interface RestoreRequest extends DataMark {
  /**
   * `recover`: the pod `survivor` continues alone from its data of generation `from`, and the
   * others join it. With `force`, it does so even if the remaining members could elect a leader.
   * `restore`: members switch to the staged data.
   */
  readonly kind: string;
  readonly survivor?: string;
  readonly from?: number;
  readonly force?: boolean;
  /** Informational. */
  readonly at?: string;
  readonly backup?: string;
}

const KEY = 'record';
/** Far more than the requests that an operator could cancel while one pod is down. */
const MAX_ABANDONED = 100;

export class RecordStore {
  /**
   * As of the last read. The ID derives from the ConfigMap's UID, which no copy of the ConfigMap has.
   */
  installation: Installation | undefined;
  private readonly api: KubernetesApi;
  private readonly name: ObjectName;
  private readonly set: ObjectName;

  constructor(
    api: KubernetesApi,
    pods: { readonly namespace: string; readonly statefulSet: string },
  ) {
    this.api = api;
    this.name = { namespace: pods.namespace, name: `${pods.statefulSet}-cluster` };
    this.set = { namespace: pods.namespace, name: pods.statefulSet };
  }

  /** For messages, such as `ConfigMap binnacle-cluster`. */
  get title(): string {
    return `ConfigMap ${this.name.name}`;
  }

  /**
   * Returns undefined if the ConfigMap does not exist.
   * @throws KubernetesError; Error if it is invalid
   */
  async read(): Promise<ClusterRecord | undefined> {
    const found = await this.api.find(CONFIG_MAPS, this.name);
    if (found === undefined) return undefined;
    const record = parseRecord(found, this.title);
    const id = hash('sha256', found.metadata.uid ?? '').slice(0, 16);
    this.installation = { id, epoch: record.standby?.epoch ?? 0 };
    return record;
  }

  /**
   * Returns false if the ConfigMap already exists.
   * @throws KubernetesError
   */
  async create(record: ClusterRecord): Promise<boolean> {
    try {
      await this.api.create(CONFIG_MAPS, {
        metadata: runTimeMetadata(await this.release(), this.name),
        data: recordData(record),
      });
      return true;
    } catch (error) {
      if (isKubernetesError(error, 'AlreadyExists')) return false;
      throw error;
    }
  }

  /**
   * Read-modify-write. `change` returns undefined to skip the write.
   * @throws KubernetesError
   */
  async update(change: (record: ClusterRecord) => ClusterRecord | undefined): Promise<void> {
    const release = await this.release();
    await this.api.modify(CONFIG_MAPS, this.name, (found) => {
      const changed = change(parseRecord(found, this.title));
      if (changed === undefined) return undefined;
      return {
        ...found,
        metadata: runTimeMetadata(release, found.metadata),
        data: { ...found.data, ...recordData(changed) },
      };
    });
  }

  private async release() {
    return { ...this.set, common: commonMetadataOf(await this.api.find(STATEFUL_SETS, this.set)) };
  }
}

export function isSameData(a: DataMark | null, b: DataMark): boolean {
  return a !== null && a.clusterId === b.clusterId && a.generation === b.generation;
}

/** Whether a recovery request names this pod and its data as the survivor. */
export function isSurvivor({ order }: ClusterRecord, name: string, data: DataMark): boolean {
  return (
    order?.kind === 'recover' &&
    order.survivor === name &&
    // Only the generation that the operator inspected. Older data was already obsolete.
    order.from === data.generation &&
    order.clusterId === data.clusterId
  );
}

/** Whether the data comes from a canceled request. */
export function isAbandoned({ givenUp }: ClusterRecord, data: DataMark): boolean {
  return givenUp.some((one) => isSameData(one, data));
}

/** Whether the ConfigMap must be updated before this data serves clients. */
export function isUnrecorded(record: ClusterRecord, data: DataMark): boolean {
  return (
    isSameData(record.order, data) || (record.state === 'founding' && isSameData(record, data))
  );
}

/** Whether an automatic restore was started in the belief that this data did not exist. */
export function isOverlooked(record: ClusterRecord, data: DataMark): boolean {
  const { placeholderGeneration = 0, isRestoreConfirmed = false } = record;
  return (
    !isRestoreConfirmed && data.generation < Math.min(placeholderGeneration, record.generation)
  );
}

/** Whether the members follow another cluster's archive instead of serving. */
export const isStandby = ({ standby }: ClusterRecord): boolean => standby?.role === 'standby';

/** Whether the cluster is only a placeholder for a restore. */
export function awaitsRestore({ generation, placeholderGeneration }: ClusterRecord): boolean {
  return generation === placeholderGeneration;
}

/** Whether the cluster serves no clients until someone restores a backup. */
export const needsRestore = (record: ClusterRecord): boolean =>
  awaitsRestore(record) || record.hold === 'backups' || record.hold === 'secondary-backups';

/**
 * A state in which the pod `firstPod` bootstraps a placeholder. Its generation exceeds all earlier
 * ones, so old data never resumes automatically.
 */
export function placeholderRecord(
  before: ClusterRecord | undefined,
  firstPod: string,
  now: Date,
): ClusterRecord {
  const generation = before === undefined ? 1 : newestGeneration(before) + 1;
  return {
    version: 1,
    state: 'founding',
    // The first member replaces this with the ID derived from the token.
    clusterId: 1n,
    token: randomBytes(16).toString('hex'),
    founder: firstPod,
    generation,
    foundedAt: now.toISOString(),
    order: null,
    givenUp: before === undefined ? [] : withoutRequest(before).givenUp,
    placeholderGeneration: generation,
    ...(before?.standby && { standby: before.standby }),
  };
}

/** The highest generation ever requested. New requests use a higher one, so none is reused. */
export function newestGeneration({ generation, order, givenUp }: ClusterRecord): number {
  return Math.max(generation, order?.generation ?? 0, ...givenUp.map((data) => data.generation));
}

/** Cancels the pending request, if there is one. */
export function withRequest(record: ClusterRecord, order: RestoreRequest): ClusterRecord {
  return { ...withoutRequest(record), state: 'founded', order };
}

export function withoutRequest(record: ClusterRecord): ClusterRecord {
  const { order, givenUp } = record;
  if (order === null) return record;
  const { clusterId, generation } = order;
  const last = [...givenUp, { clusterId, generation }].slice(-MAX_ABANDONED);
  return { ...record, order: null, givenUp: last };
}

/** The ConfigMap's `data`. */
export function recordData(record: ClusterRecord): Record<string, string> {
  const text = JSON.stringify(record, (_, value: unknown) =>
    typeof value === 'bigint' ? formatId(value) : value,
  );
  return { [KEY]: text };
}

/** @throws Error if the ConfigMap is invalid, in which case no cluster may be bootstrapped */
export function parseRecord(object: ConfigMap, title: string): ClusterRecord {
  const wrong = (problem: string): Error =>
    new Error(
      `${title}: ${problem}. This ConfigMap identifies the cluster that the volumes belong to. Restore its contents. To abandon the data instead, take a snapshot of each volume, and then delete the ConfigMap`,
    );
  let value: unknown;
  try {
    value = JSON.parse(object.data?.[KEY] ?? '');
  } catch (error) {
    throw wrong(`data.${KEY} is not JSON (${String(error)})`);
  }
  if (typeof value !== 'object' || value === null) throw wrong(`data.${KEY} is not a JSON object`);
  const parsed = value as Record<string, unknown>; // checked field by field
  if (parsed['version'] !== 1)
    throw wrong(`version is ${JSON.stringify(parsed['version'])}, not 1`);
  const { state, token, founder, generation, foundedAt, placeholderGeneration, hold } = parsed;
  const clusterId = parseId(textIn(parsed['clusterId']));
  if (state !== 'founding' && state !== 'founded') throw wrong('state is unknown');
  if (clusterId === undefined) throw wrong('clusterId is not a valid ID');
  if (typeof token !== 'string' || typeof founder !== 'string')
    throw wrong('token or founder is missing');
  if (typeof generation !== 'number' || !Number.isSafeInteger(generation) || generation < 1) {
    throw wrong('generation is not a positive integer');
  }
  const order = parsed['order'] ?? null;
  const givenUp = parsed['givenUp'] ?? [];
  if (order !== null && markFrom(order) === undefined)
    throw wrong('order has no clusterId or generation');
  if (!Array.isArray(givenUp)) throw wrong('givenUp is not a list');
  // Only members write it.
  const standby = parsed['standby'] as StandbyState | undefined;
  if (standby !== undefined && !['standby', 'primary'].includes(standby?.role))
    throw wrong('standby.role is unknown');
  return {
    version: 1,
    state,
    clusterId,
    token,
    founder,
    generation,
    foundedAt: textIn(foundedAt),
    order: orderFrom(order),
    givenUp: givenUp.flatMap((one) => markFrom(one) ?? []),
    ...(typeof placeholderGeneration === 'number' && { placeholderGeneration }),
    ...(parsed['isRestoreConfirmed'] === true && { isRestoreConfirmed: true }),
    ...(state === 'founding' && isBackupHold(hold) && { hold }),
    ...(standby && { standby }),
  };
}

function orderFrom(value: unknown): RestoreRequest | null {
  const mark = markFrom(value);
  if (mark === undefined) return null;
  // markFrom checked that it is an object.
  const { kind, survivor, from, force, at, backup } = value as Record<string, unknown>;
  return {
    ...mark,
    kind: textIn(kind),
    ...(survivor !== undefined && { survivor: textIn(survivor) }),
    ...(from !== undefined && { from: Number(from) }),
    ...(force !== undefined && { force: force === true }),
    ...(at !== undefined && { at: textIn(at) }),
    ...(backup !== undefined && { backup: textIn(backup) }),
  };
}

function markFrom(value: unknown): DataMark | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { clusterId, generation } = value as Record<string, unknown>; // checked below
  const id = parseId(textIn(clusterId));
  return id === undefined || typeof generation !== 'number' || !Number.isSafeInteger(generation)
    ? undefined
    : { clusterId: id, generation };
}

/** A newer member may write another type where this version expects a string. */
function textIn(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value ?? null);
}
