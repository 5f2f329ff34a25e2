// Workers that contend for locks and elections, and the promise of docs/getting-started/recipes.md
// that must hold for them after a restore.
import { once } from 'node:events';
import {
  Client,
  Election,
  Mutex,
  type ClientOptions,
  type Session,
} from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';

export const PREFIX = 'queues/';
const NAMES = ['lock-a', 'lock-b', 'election'].map((name) => PREFIX + name);
const TASKS_PER_SESSION = 2;

interface Tenure {
  readonly revision: number;
  readonly lost: AbortSignal;
  release(): Promise<void>;
}

/** A task that waits for its key's queue, or believes that it leads it. */
interface Claim {
  readonly name: string;
  readonly key: string;
  tenure?: Tenure;
}

async function acquire(session: Session, name: string): Promise<Tenure> {
  if (name.includes('lock')) {
    const lock = await new Mutex(session, name).lock();
    return { revision: lock.revision, lost: lock.signal, release: () => lock.release() };
  }
  const leadership = await new Election(session, name).campaign('me');
  const release = () => leadership.resign();
  return { revision: leadership.revision, lost: leadership.ended, release };
}

export class Workers {
  /** While this is set, holders release only when they are told that they have lost. */
  isFrozen = false;
  /** How often each worker has held something. */
  readonly tenures: number[];
  lostSessions = 0;
  readonly #claims = new Set<Claim>();
  readonly #clients: Client[];
  readonly #random: () => number;
  readonly #hasRole: boolean;
  #isStopped = false;

  constructor(options: ClientOptions, ttls: readonly number[], random: () => number) {
    this.#random = random;
    this.#hasRole = options.user !== undefined;
    this.#clients = ttls.map(() => new Client(options));
    this.tenures = ttls.map(() => 0);
    for (const [worker, ttl] of ttls.entries()) void this.#runSessions(worker, ttl);
  }

  stop(): void {
    this.#isStopped = true;
    for (const client of this.#clients) client.close();
  }

  /** What contradicts the promise now. Frozen workers must reach a state without any of it. */
  async violations(witness: Client): Promise<string[]> {
    const { kvs } = await witness.range(PREFIX, { prefix: true, sort: { by: 'create' } });
    const claims = [...this.#claims];
    const found = kvs
      .filter((kv) => !claims.some(({ key }) => key === kv.keyText()))
      .map((kv) => `no task owns ${kv.keyText()}`);
    for (const name of NAMES) {
      const head = kvs.find((kv) => kv.keyText().startsWith(`${name}/`));
      const own = claims.filter((claim) => claim.name === name);
      const holders = own.filter(({ tenure }) => tenure?.lost.aborted === false);
      if (own.length > 0 && holders.length === 0) found.push(`all tasks wait for ${name}`);
      for (const { key, tenure } of holders)
        if (head?.keyText() !== key || head.createRevision !== tenure?.revision)
          found.push(`${key} believes that it leads`);
    }
    return found;
  }

  async #runSessions(worker: number, ttl: number): Promise<void> {
    while (!this.#isStopped) {
      const session = await this.#clients[worker]!.session({ ttl }).catch(() => sleep(100));
      if (session === undefined) continue;
      // A denied lock must not affect the session's other locks.
      if (this.#hasRole) await acquire(session, 'outside/lock').catch(() => undefined);
      for (let task = 0; task < TASKS_PER_SESSION; task++) void this.#runTask(worker, session);
      if (!session.signal.aborted) await once(session.signal, 'abort');
      this.lostSessions++;
    }
  }

  async #runTask(worker: number, session: Session): Promise<void> {
    while (!session.signal.aborted) {
      const name = NAMES[Math.floor(this.#random() * NAMES.length)]!;
      const claim: Claim = { name, key: `${name}/${session.lease.id.toString(16)}` };
      this.#claims.add(claim);
      try {
        claim.tenure = await acquire(session, name);
        this.tenures[worker]!++;
        do await sleep(100 + 300 * this.#random());
        while (this.isFrozen && !claim.tenure.lost.aborted);
        this.#claims.delete(claim);
        await claim.tenure.release();
      } catch {
        // The task has been told, and starts again.
        this.#claims.delete(claim);
        await sleep(50);
      }
    }
  }
}
