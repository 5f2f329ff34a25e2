// A task brings one part of the cluster to its configuration, one step at a time. It never waits:
// it reports what it is waiting for, and is called again.
import type { KitFile } from '../cluster-config/index.ts';
import type {
  ConditionReason,
  EventText,
  KubernetesApi,
  Notices,
  ApplyingApi,
} from '../kubernetes/index.ts';
import type { QueryClientPort } from './client-names.ts';
import type { QueryMember } from './pods.ts';
import type { QueryPod } from './observation/observe.ts';

export interface TaskOptions {
  /** How long a step may wait before it is reported as failed. */
  readonly gateTimeoutMs: number;
  /** How long clients may take to load a Secret, unless kit.json sets it. */
  readonly clientGraceMs: number;
}

export interface TaskDeps {
  readonly api: ApplyingApi & Pick<KubernetesApi, 'list'>;
  readonly query: QueryMember;
  /** Without it, outdated clients are reported without their names. */
  readonly queryClientPort?: QueryClientPort;
  readonly queryPod: QueryPod;
  readonly now: () => Date;
  readonly print: (line: string) => void;
  /** Records an Event on the StatefulSet. Never rejects. */
  readonly emitEvent: (event: EventText) => Promise<void>;
}

export interface StepInput {
  readonly kit: KitFile;
  /** The first step since the configuration changed, or since `binnacle reconcile` was run. */
  readonly isNew: boolean;
  /** Fingerprints of the certificates that the operator wants replaced. */
  readonly reissue: readonly string[];
}

export interface Outcome extends Notices {
  readonly reason: ConditionReason;
  readonly message: string;
  /** The step changed something, so the next one is due at once. */
  readonly hasActed?: boolean;
}

export interface Task {
  /** @throws KubernetesError, after which it is called again */
  step(input: StepInput): Promise<Outcome>;
  /** A cheap check for changes that the API server cannot report. Never rejects. */
  hasDrifted?(): Promise<boolean>;
  close?(): void;
}

export const upToDate = (message: string): Outcome => ({ reason: 'UpToDate', message });
export const progressing = (message: string): Outcome => ({ reason: 'Progressing', message });
export const acted = (message: string): Outcome => ({ ...progressing(message), hasActed: true });
export const deferred = (message: string): Outcome => ({ reason: 'Deferred', message });
export const degraded = (message: string): Outcome => ({ reason: 'Degraded', message });
export const failed = (message: string): Outcome => ({ reason: 'Failed', message });

export const STOPPED = deferred('waiting until the cluster is resumed');

export const waitingText = (until: string, causes: readonly string[]): string =>
  `waiting until ${until}${causes.length > 0 ? `: ${causes.join('; ')}` : ''}`;

/** Measures how long a task has been waiting for the same thing. */
export class WaitTimer {
  private readonly now: () => Date;
  private current: { readonly what: string; readonly sinceMs: number } | undefined;

  constructor(now: () => Date) {
    this.now = now;
  }

  elapsedMs(what: string): number {
    const nowMs = this.now().getTime();
    if (this.current?.what !== what) this.current = { what, sinceMs: nowMs };
    return nowMs - this.current.sinceMs;
  }

  reset(): void {
    this.current = undefined;
  }
}

/** The configured state cannot be reached. The message explains why. */
export class ReconcileError extends Error {
  override name = 'ReconcileError';
}
