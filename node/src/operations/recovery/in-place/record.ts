// Records an in-place restore in the cluster state ConfigMap on Kubernetes.
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { messageOf, parseId, present } from '../../../foundation/base/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  type ClusterRecord,
  isSameData,
  type KubernetesApi,
  newestGeneration,
  type RestoreRequest,
  RecordStore,
  withRequest,
  withoutRequest,
} from '../../kubernetes/index.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import type { Staged } from '../peer-port.ts';

/**
 * Shorter than the time after which the leader cancels a restore request that no member acts on.
 */
const RETRY = { limitMs: 60_000, pauseMs: 1_000 };

export class RestoreRecord {
  private readonly records: RecordStore;
  private readonly retry: typeof RETRY;

  constructor(
    api: KubernetesApi,
    { namespace, name }: Pick<KitFile, 'name' | 'namespace'>,
    retry = RETRY,
  ) {
    this.records = new RecordStore(api, { namespace, statefulSet: name });
    this.retry = retry;
  }

  /**
   * Returns the highest generation ever requested, or 0 if there is no ConfigMap.
   * @throws BackupError Source
   */
  async generation(): Promise<number> {
    try {
      const record = await this.records.read();
      return record === undefined ? 0 : newestGeneration(record);
    } catch (error) {
      throw this.failed(error);
    }
  }

  /**
   * Records the restore request and returns a function that cancels it. From then on, a member of
   * an older generation either switches to the restored data or renames its own.
   * @throws BackupError Refused or Source if nothing was changed, Unclear if the outcome is unknown
   */
  async write(
    { generation, clusterId }: Pick<Staged, 'generation' | 'clusterId'>,
    backup: string,
  ): Promise<() => Promise<void>> {
    const order: RestoreRequest = {
      kind: 'restore',
      backup,
      at: new Date().toISOString(),
      generation,
      clusterId: present(parseId(clusterId), 'members report their IDs in hex'),
    };
    await this.change((record) => {
      if (newestGeneration(record) < generation) return withRequest(record, order);
      throw new BackupError(
        'Refused',
        'another restore or recovery was requested in the meantime. Check the cluster, and run the restore again if it is still needed',
      );
    });
    return () =>
      this.change((record) =>
        isSameData(record.order, order) ? withoutRequest(record) : undefined,
      );
  }

  /** The response can be lost, so after an error this checks whether the update was applied. */
  private async change(
    change: (record: ClusterRecord) => ClusterRecord | undefined,
  ): Promise<void> {
    let wanted: ClusterRecord | undefined;
    try {
      await this.records.update((record) => (wanted = change(record)));
    } catch (error) {
      if (isBackupError(error)) throw error;
      if (wanted === undefined || !(await this.holds(wanted))) throw this.failed(error);
    }
  }

  /** Retries until the API server responds. */
  private async holds(wanted: ClusterRecord): Promise<boolean> {
    const { limitMs, pauseMs } = this.retry;
    const deadlineMs = performance.now() + limitMs;
    for (;;) {
      try {
        const record = await this.records.read();
        return isDeepStrictEqual(record, wanted);
      } catch (error) {
        if (performance.now() >= deadlineMs) throw this.unclear(error);
      }
      await sleep(pauseMs);
    }
  }

  private unclear(error: unknown): BackupError {
    return new BackupError(
      'Unclear',
      `it is unknown whether the restore request was recorded: ${this.records.title} can no longer be read (${messageOf(error)}). No member was instructed to switch to the restored data. As long as the cluster has quorum, it keeps its current data and cancels the request within a few minutes. Run the restore again when the API server is reachable`,
      { cause: error },
    );
  }

  private failed(error: unknown): BackupError {
    return new BackupError(
      'Source',
      `cannot read or update the cluster state (${this.records.title}): ${messageOf(error)}`,
      { cause: error },
    );
  }
}
