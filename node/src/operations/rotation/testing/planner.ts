// Runs the planner without members, and with every gate open.
import type { KitFile } from '../../cluster-config/index.ts';
import { CONFIG_MAPS, SECRETS } from '../../kubernetes/index.ts';
import { act } from '../secrets/act.ts';
import { base64, textsOf } from '../entries.ts';
import { reviewCertificates } from '../issuers/review.ts';
import { observe, type Snapshot } from '../secrets/observe.ts';
import { plan } from '../plan.ts';
import type { Action, Step } from '../step.ts';
import { CertManager } from './cert-manager.ts';
import { START_MS } from '../../cluster-config/testing/kit.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';

export const DAY_MS = 24 * 3600 * 1000;
export const GRACE_MS = 90_000;

export const kinds = (actions: readonly Action[]): string[] =>
  actions.map((action) => ('role' in action ? `${action.kind} ${action.role}` : action.kind));

export class Planner {
  readonly api = new MemoryApi();
  readonly certManager = new CertManager(this.api);
  nowMs = START_MS;

  get now(): Date {
    return new Date(this.nowMs);
  }

  async look(kit: KitFile, changed: boolean = false): Promise<[Step, Snapshot]> {
    const { now } = this;
    const snapshot = await observe(this.api, kit, now);
    const { observed } = snapshot;
    const { rejections } = await reviewCertificates(this.api, kit, observed, now);
    return [plan({ kit, observed, now, clientGraceMs: GRACE_MS, changed, rejections }), snapshot];
  }

  /** Executes the plan until it completes, fails or waits for something that does not happen. */
  async untilDone(kit: KitFile): Promise<Action[]> {
    const done: Action[] = [];
    while (done.length < 50) {
      await this.certManager.issue(this.now);
      const [{ action }, snapshot] = await this.look(kit);
      if (['done', 'fail', 'wait'].includes(action.kind)) return done;
      done.push(action);
      await act({ api: this.api, kit, snapshot, now: this.now }, action);
    }
    throw new Error(`the plan does not end: ${kinds(done).join(', ')}`);
  }

  /** The kind of the next action, with its message. */
  async next(kit: KitFile): Promise<string> {
    const [{ action }] = await this.look(kit);
    return 'message' in action ? `${action.kind}: ${action.message}` : action.kind;
  }

  /** As the members do. */
  bootstrap(): void {
    this.api.put(CONFIG_MAPS, { metadata: { namespace: 'c', name: 'binnacle-cluster' } });
  }

  entry(secret: string, key: string): string {
    return textsOf(this.api.peek(SECRETS, secret) ?? { metadata: {} })[key] ?? '';
  }

  change(name: string, texts: Readonly<Record<string, string>>): void {
    const secret = this.api.peek(SECRETS, name) ?? { metadata: { namespace: 'c', name } };
    this.api.put(SECRETS, { ...secret, data: { ...secret.data, ...base64(texts) } });
  }
}
