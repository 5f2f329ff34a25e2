/** The writes of a cluster's nodes and pods, at their own pace, through kube-apiserver. */
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import type { ApiServer, Request } from '../../support/api-server.ts';

export const RENEWAL_SECONDS = 10;
const NODES_PER_POD_PER_SECOND = 250;
const POD_UPDATES = 4;
const POD_STEP_MS = 200;
export const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
const PODS = '/api/v1/namespaces/default/pods';

export interface Write {
  readonly sentMs: number;
  readonly endedMs: number;
  readonly error?: unknown;
}

export class NodeLoad {
  readonly #server: Pick<ApiServer, 'send'>;
  #renewals = 0;
  #pods = 0;

  constructor(server: Pick<ApiServer, 'send'>) {
    this.#server = server;
  }

  /** Sends each write when it is due, whether or not earlier ones have completed. */
  async run(nodes: number, seconds: number): Promise<Write[]> {
    const writes: Write[] = [];
    const write = async (request: Request): Promise<boolean> => {
      const sentMs = performance.now();
      const failure = await this.#server.send(request).then(
        () => undefined,
        (error: unknown) => ({ error }),
      );
      writes.push({ sentMs, endedMs: performance.now(), ...failure });
      return failure === undefined;
    };
    const livePod = async (): Promise<void> => {
      for (const request of podRequests(`pod-${this.#pods++}`)) {
        if (!(await write(request)) || request.method === 'DELETE') return;
        await sleep(POD_STEP_MS);
      }
    };
    await Promise.all([
      atRate(nodes / RENEWAL_SECONDS, seconds, () => write(renewal(this.#renewals++ % nodes))),
      atRate(nodes / NODES_PER_POD_PER_SECOND, seconds, livePod),
      sleep(seconds * 1000),
    ]);
    return writes;
  }
}

/** Each job starts at a random point of its interval, so that two loads do not run in lockstep. */
export async function atRate(
  perSecond: number,
  seconds: number,
  job: (n: number) => Promise<unknown>,
): Promise<void> {
  const beganMs = performance.now();
  const jobs: Promise<unknown>[] = [];
  for (let n = 0; n < Math.floor(perSecond * seconds); n++) {
    const dueMs = beganMs + ((n + Math.random()) * 1000) / perSecond;
    await sleep(Math.max(0, dueMs - performance.now()));
    jobs.push(job(n));
  }
  await Promise.all(jobs);
}

export function renewal(node: number, holder?: string): Request {
  const name = `node-${node}`;
  const renewTime = new Date().toISOString().replace('Z', '000Z');
  return {
    method: 'PATCH',
    path: `${LEASES}/${name}?fieldManager=kubelet`,
    contentType: 'application/apply-patch+yaml',
    body: {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name },
      spec: { holderIdentity: holder ?? name, leaseDurationSeconds: 40, renewTime },
    },
  };
}

function podRequests(name: string): Request[] {
  const pod = {
    metadata: { name, annotations: { padding: 'x'.repeat(2000) } },
    spec: { containers: [{ name: 'app', image: 'app:1' }] },
  };
  const updates = Array.from({ length: POD_UPDATES }, (_, step): Request => ({
    method: 'PATCH',
    path: `${PODS}/${name}/status`,
    contentType: 'application/merge-patch+json',
    body: { status: { message: `step ${step}` } },
  }));
  return [
    { method: 'POST', path: PODS, body: pod },
    ...updates,
    { method: 'DELETE', path: `${PODS}/${name}`, body: { gracePeriodSeconds: 0 } },
  ];
}

/** The percentiles of the writes' latencies; none if there were no writes. */
export function latenciesOf(writes: readonly Write[]): Record<string, number> {
  const sorted = writes.map(({ sentMs, endedMs }) => endedMs - sentMs).sort((a, b) => a - b);
  if (sorted.length === 0) return {};
  const at = (share: number): number => sorted[Math.floor(share * sorted.length)]!;
  return { p50Ms: at(0.5), p99Ms: at(0.99), maxMs: sorted.at(-1)! };
}

/**
 * The longest time without a successful write, from the first request to the last. An outage that
 * lasts until the end counts until the last response.
 */
export function longestGapMs(writes: readonly Write[]): number {
  const firstMs = Math.min(...writes.map(({ sentMs }) => sentMs));
  const lastSentMs = Math.max(...writes.map(({ sentMs }) => sentMs));
  const successes = writes.flatMap((each) => ('error' in each ? [] : [each.endedMs]));
  successes.sort((a, b) => a - b);
  // Once the load has stopped, the wait for a straggler is not a gap.
  const endMs =
    successes.find((ms) => ms >= lastSentMs) ?? Math.max(...writes.map(({ endedMs }) => endedMs));
  const times = [firstMs, ...successes.filter((ms) => ms < endMs), endMs];
  return Math.max(...times.slice(1).map((ms, index) => ms - times[index]!));
}
