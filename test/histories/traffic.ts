// The clients of each site. In every round, they write, resume a watch and hold a lock.
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Client,
  WatchCompactedError,
  compare,
  op,
} from '../../node/src/foundation/client/index.ts';
import { Violation, must } from './invariants.ts';
import { EMPTY, ancestry, describe, type Credential, type Store, type Write } from './model.ts';
import type { Site } from './site.ts';

export const HEAD = '/app/head';
const LOCKS = '/app/locks/';
/** No file of an encrypted destination may contain it. */
export const WRITTEN = '/app/written/';
const TIMEOUT_MS = 3_000;
const PAUSE_MS = 400;

/** What the clients of one store remember. */
interface Memory {
  turn: Promise<unknown>;
  lease?: bigint | undefined;
  /** The key of the last lock that it has acquired. */
  lock?: string | undefined;
  watched: { readonly revision: number; readonly id: string | undefined };
}

export class Traffic {
  /** The last outcome at each site: the time of an acknowledged write, or an error. */
  readonly outcomes = new Map<Site, number | string>();
  readonly #writes = new Map<string, Write>([['', EMPTY]]);
  readonly #memories = new Map<Store, Memory>();
  readonly #loops: Promise<void>[] = [];
  readonly #report: (violation: Violation) => void;
  #isRunning = true;

  constructor(report: (violation: Violation) => void) {
    this.#report = report;
  }

  add(site: Site): void {
    this.#loops.push(this.#loop(site));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  /** The site has exactly the writes of the state that it names. */
  verify(site: Site): Promise<void> {
    return this.#inTurn(site.store, async () => {
      using client = new Client(site.root);
      const state = this.writeOf((await client.get(HEAD))?.text());
      const kvs = await Array.fromAsync(client.getAll(WRITTEN, { prefix: true, keysOnly: true }));
      const found = new Set(kvs.map((kv) => kv.keyText().slice(WRITTEN.length))).add('');
      const wrong = [...found.symmetricDifference(new Set(ancestry(state).map(({ id }) => id)))];
      const message = `${site.name} has ${describe(state)}, but differs in the writes ${wrong}`;
      must(wrong.length === 0, 'no loss', message);
    });
  }

  async #loop(site: Site): Promise<void> {
    let client: Client | undefined;
    for (let round = 0; this.#isRunning; round++) {
      await sleep(PAUSE_MS);
      if (!site.hasClients) continue;
      const { store } = site;
      // A new connection has the current certificate, which a rotation waits for.
      if (round % 30 === 0) client = void client?.close();
      try {
        const intruder = intrudersOf(store)[store.latest === EMPTY ? 0 : round % 8];
        if (intruder !== undefined) await checkRejected(site, intruder);
        const connected = (client ??= new Client({ ...site.root, timeoutMs: TIMEOUT_MS }));
        // A site that does not serve must not hold up the clients of the others.
        await connected.get(HEAD);
        await this.#inTurn(store, (memory) => this.#round(site, store, connected, memory));
      } catch (error) {
        if (error instanceof Violation) this.#report(error);
        else this.outcomes.set(site, String(error));
        client?.close();
        client = undefined;
      }
    }
    client?.close();
  }

  #inTurn(store: Store, work: (memory: Memory) => Promise<void>): Promise<void> {
    const watched = { revision: 0, id: undefined };
    const memory = this.#memories.get(store) ?? { turn: sleep(0), watched };
    this.#memories.set(store, memory);
    const done = memory.turn.then(() => work(memory));
    memory.turn = done.catch(() => {});
    return done;
  }

  async #round(site: Site, store: Store, client: Client, memory: Memory): Promise<void> {
    if (!site.hasClients || site.store !== store) return;
    await this.#checkLock(client, memory);
    const startMs = Date.now();
    const head = await client.get(HEAD);
    const write: Write = { id: `${this.#writes.size}`, parent: this.writeOf(head?.text()) };
    this.#writes.set(write.id, write);
    const { succeeded, header } = await client
      .txn()
      .if(compare.modRevision(HEAD, '=', head?.modRevision))
      .thenDo(op.put(HEAD, write.id), op.put(WRITTEN + write.id, 'x'.repeat(200)))
      .commit();
    if (!succeeded) return;
    must(site.mayAcknowledge, 'one primary', `${site.name} acknowledged a write as ${site.role}`);
    try {
      store.acknowledge(write, header.revision);
    } finally {
      this.outcomes.set(site, startMs);
    }
    // One lease holds ever new locks, so any earlier state has the lease, but not the last lock.
    const lease = (memory.lease ??= (await client.leases.grant(600)).id);
    const lock = LOCKS + write.id;
    if (await client.put(lock, '', { lease }).then(Boolean, () => false)) memory.lock = lock;
    else Object.assign(memory, { lease: undefined, lock: undefined });
    await this.#resumeWatch(client, memory, write);
  }

  async #checkLock(client: Client, memory: Memory): Promise<void> {
    if (memory.lock === undefined || (await client.get(memory.lock)) !== undefined) return;
    const isRenewed = await client.leases.keepAliveOnce(memory.lease!).then(Boolean, () => false);
    memory.lock = undefined;
    must(!isRenewed, 'locks', 'a lock is free for others, and its holder can renew its lease');
  }

  async #resumeWatch(client: Client, memory: Memory, last: Write): Promise<void> {
    const { watched } = memory;
    const revision = last.acknowledged!.revision;
    const skipAhead = () => void (memory.watched = { revision, id: last.id });
    if (watched.id === undefined || revision <= watched.revision) return skipAhead();
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    using watch = client.watch(HEAD, { startRevision: watched.revision + 1, signal });
    let seen = watched.id;
    try {
      for await (const { events } of watch) {
        for (const { kv } of events) {
          const write = this.writeOf(kv.text());
          if (write.parent?.id !== seen) skipAhead();
          must(write.parent?.id === seen, 'watches', `a watch went from ${seen} to ${write.id}`);
          seen = write.id;
        }
        if (seen === last.id) return skipAhead();
      }
    } catch (error) {
      if (!(error instanceof WatchCompactedError)) throw error;
      skipAhead();
    }
  }

  writeOf(id = ''): Write {
    const write = this.#writes.get(id);
    must(write, 'no loss', `nobody has written ${id}`);
    return write;
  }
}

export const intrudersOf = ({ revoked, requiresLogin }: Store): Credential[] => [
  ...(requiresLogin ? [{ title: 'a client without credentials', login: {} }] : []),
  ...revoked.toReversed(),
];

export async function checkRejected(site: Site, { title, login }: Credential) {
  const { root } = site;
  // With mutual TLS, a password is sent over a connection that has some valid certificate.
  const tls = login.user && root.tls;
  using client = new Client({
    endpoints: root.endpoints,
    ...(tls && { tls }),
    ...login,
    timeoutMs: 700,
  });
  const isAdmitted = await client.get(HEAD).then(
    () => true,
    () => false,
  );
  must(!isAdmitted, 'revocation', `${site.name} admits ${title}`);
}
