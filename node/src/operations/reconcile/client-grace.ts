// Times the grace period. The reconciler cannot see when kubelets deliver a Secret to clients.
import type { KitFile } from '../cluster-config/index.ts';
import { ROLES } from '../rotation/names.ts';
import type { Observed } from '../rotation/index.ts';
import type { TaskOptions } from './task.ts';

const LOADING_MS = 30_000;
/** Caps the extra wait for clock skew, so that a restart does not repeat a long grace period. */
const MAX_SKEW_WAIT_MS = 5 * 60_000;

export interface ClientProgress {
  /** One line for each client whose certificate cert-manager has yet to replace. */
  readonly awaited: readonly string[];
  /** When a client's Secret was last written, or 0. */
  readonly writtenMs: number;
}

export interface GraceDeps {
  readonly now: () => Date;
  /** Brings the Secrets of declared clients up to date with the cluster's own. */
  readonly syncClientSecrets?: () => Promise<ClientProgress>;
}

export class ClientGrace {
  private readonly deps: GraceDeps;
  /** The write times annotated on the Secrets and the policy, and when they were first seen. */
  private seen = { writes: '', sinceMs: 0 };
  /** The writes that the Secrets of declared clients are known to include. */
  private passedOn: { writes: string; writtenMs: number } | undefined;

  constructor(deps: GraceDeps) {
    this.deps = deps;
  }

  /** @returns whether something was written since the last call */
  noteWrites({ leaves, policyWrittenAt }: Observed): boolean {
    const times = [policyWrittenAt, ...ROLES.map((role) => leaves[role]?.writtenAt)];
    const before = this.seen.writes;
    const writes = times.map((time) => time?.toISOString()).join();
    if (writes === before) return false;
    this.seen = { writes, sinceMs: this.deps.now().getTime() };
    return before !== '';
  }

  /**
   * The grace period starts only when the declared clients' Secrets have been written too.
   * @returns the clients that still depend on the old CA, if `leavesCa`
   */
  async passOn({ clients }: KitFile, leavesCa: boolean): Promise<readonly string[]> {
    if (clients === undefined || this.passedOn?.writes === this.seen.writes) return [];
    const { awaited = [], writtenMs = 0 } = (await this.deps.syncClientSecrets?.()) ?? {};
    if (awaited.length > 0 && leavesCa) return awaited;
    this.passedOn = { writes: this.seen.writes, writtenMs };
    this.seen.sinceMs = this.deps.now().getTime();
    return [];
  }

  isOver(notBefore: Date, durationMs: number): boolean {
    // The Secrets' write times come from another process. If its clock was behind, the grace period
    // would end early, so also wait from the moment when this process first saw the writes.
    const seenMs = this.seen.sinceMs + Math.min(durationMs, MAX_SKEW_WAIT_MS);
    const clientsMs = (this.passedOn?.writtenMs ?? 0) + durationMs;
    return this.deps.now().getTime() >= Math.max(notBefore.getTime(), seenMs, clientsMs);
  }
}

/** The grace period has two parts: kubelets deliver the Secret, and then applications load it. */
export function graceMs(
  { tls: { clientGraceSeconds } }: KitFile,
  { clientGraceMs }: Pick<TaskOptions, 'clientGraceMs'>,
): number {
  const deliveryMs = clientGraceSeconds === undefined ? clientGraceMs : clientGraceSeconds * 1000;
  return deliveryMs === 0 ? 0 : deliveryMs + LOADING_MS;
}
