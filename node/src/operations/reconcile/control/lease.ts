// The Lease that selects one process to reconcile. Safety does not depend on it, because every
// write is conditional.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  LEASES,
  isKubernetesError,
  runTimeMetadata,
  type KubernetesApi,
  type Lease,
} from '../../kubernetes/index.ts';
import { realClock } from '../../../foundation/platform/index.ts';
import { newestKit } from '../configuration.ts';
import { ownedMetadata } from './status-store.ts';
import { sleepUnlessAborted } from './wakeup.ts';

const DURATION_SECONDS = 30;
const RENEW_MS = 10_000;

export class ReconcilerLease {
  private readonly api: KubernetesApi;
  private readonly kit: KitFile;
  private readonly identity: string;
  private held: Lease | undefined;

  constructor(api: KubernetesApi, kit: KitFile, identity: string) {
    this.api = api;
    this.kit = kit;
    this.identity = identity;
  }

  /**
   * Takes or renews the Lease.
   * @param succeeds takes it from another pod of the reconciler's Deployment too
   * @returns false if another process has it
   */
  async acquire(known?: Lease, succeeds = false): Promise<boolean> {
    const { api, kit, identity } = this;
    const name = `${kit.name}-reconciler`;
    const found = known ?? (await api.find(LEASES, { namespace: kit.namespace, name }));
    // The API server's clock is the only one that all candidates share.
    const nowMs = api.serverMs ?? realClock.wallMs();
    const { holderIdentity = '', renewTime = '', leaseDurationSeconds = 0 } = found?.spec ?? {};
    const isValid = Math.abs(nowMs - Date.parse(renewTime)) < leaseDurationSeconds * 1000;
    const isPredecessor = succeeds && holderIdentity.startsWith(`${name}-`);
    if (isValid && holderIdentity !== '' && holderIdentity !== identity && !isPredecessor)
      return false;
    const spec = {
      holderIdentity: identity,
      leaseDurationSeconds: DURATION_SECONDS,
      // Without a read, the server's time can be that of the last renewal.
      renewTime: new Date(known ? nowMs + RENEW_MS : nowMs).toISOString().replace('Z', '000Z'),
    };
    try {
      this.held = found
        ? await api.replace(LEASES, { ...(known ?? (await this.labelled(found))), spec })
        : await api.create(LEASES, { metadata: await ownedMetadata(api, kit, name), spec });
      return true;
    } catch (error) {
      if (isKubernetesError(error) && error.status === 409) return false;
      throw error;
    }
  }

  /** Renews the acquired Lease while `work` runs, and aborts `work` if it is lost. */
  async holdDuring<T>(work: (signal: AbortSignal) => Promise<T>, stop: AbortSignal): Promise<T> {
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, stop]);
    const renewing = this.renewUntil(signal).then(() => over.abort());
    try {
      return await work(signal);
    } finally {
      over.abort();
      await renewing;
      // If releasing the Lease fails, the next holder waits until the Lease expires.
      if (this.held) await this.api.replace(LEASES, { ...this.held, spec: {} }).catch(() => {});
    }
  }

  private async labelled(lease: Lease): Promise<Lease> {
    const kit = await newestKit(this.api, this.kit).catch(() => undefined);
    return { ...lease, metadata: runTimeMetadata(kit ?? this.kit, lease.metadata) };
  }

  private async renewUntil(signal: AbortSignal): Promise<void> {
    do await sleepUnlessAborted(RENEW_MS, signal);
    while (!signal.aborted && (await this.renew().catch(() => false)));
  }

  /** Renews the Lease. It is read first only if another process has changed it. */
  private async renew(): Promise<boolean> {
    return (await this.acquire(this.held).catch(() => false)) || this.acquire();
  }
}
