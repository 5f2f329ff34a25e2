// Tasks that share sessions contend for a lock or an election, while their connections are cut and
// their calls time out at random.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import {
  Client,
  Election,
  Mutex,
  type CallOptions,
  type Session,
} from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import * as fc from 'fast-check';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { startCuttingProxy } from '../../support/cutting-proxy.ts';
import { APP, enableAuth } from '../../support/prefix-user.ts';

interface Held {
  readonly revision: number;
  release(options: CallOptions): Promise<void>;
}

const SESSIONS = 3;
const TASKS = 4;
const ROUNDS = 4;
const FAULT = fc.record({
  direction: fc.constantFrom('up', 'down'),
  afterBytes: fc.integer({ min: 1, max: 1500 }),
  timeoutMs: fc.constantFrom(2, 50, Infinity, Infinity),
});

const KINDS: [string, (session: Session, options: CallOptions) => Promise<Held>][] = [
  ['lock', (session, options) => new Mutex(session, 'lock').lock(options)],
  [
    'election',
    async (session, options) => {
      const leadership = await new Election(session, 'election').campaign('me', options);
      return { revision: leadership.revision, release: (more) => leadership.resign(more) };
    },
  ],
];

let open: TestCluster;
let secured: TestCluster;
beforeAll(async () => {
  open = await startCluster();
  secured = await startCluster({ flags: ['--bcrypt-cost', '4'] });
  await enableAuth(secured.endpoints, 'app/');
});
afterAll(() => Promise.all([open.stop(), secured.stop()]));

test.each(KINDS.flatMap(([name, take]) => [false, true].map((auth) => ({ name, take, auth }))))(
  'one task at a time holds the $name, and every task gets it (auth: $auth)',
  async ({ name, take, auth }) => {
    const cluster = auth ? secured : open;
    const connect = (endpoints: string[]) =>
      auth ? new Client({ endpoints, ...APP }).namespace('app/') : new Client({ endpoints });
    using witness = connect(cluster.endpoints);
    const proxy = await startCuttingProxy(Number(new URL(cluster.member(0).clientUrl).port));
    onTestFinished(() => proxy.close());
    const faults = await fc.sample(FAULT, { numRuns: 150 });
    const injectFault = (): CallOptions => {
      const fault = faults.pop();
      if (fault !== undefined) proxy.cutAfter(fault.direction, fault.afterBytes);
      return { timeoutMs: fault?.timeoutMs ?? Infinity };
    };
    const tokens: number[] = [];
    const work = async (session: Session): Promise<void> => {
      for (let round = 0; round < ROUNDS;) {
        const held = await take(session, injectFault()).catch(() => sleep(10));
        if (held === undefined) continue;
        expect(held.revision).toBeGreaterThan(tokens.at(-1) ?? 0);
        tokens.push(held.revision);
        const { kvs } = await witness.range(`${name}/`, { prefix: true, sort: { by: 'create' } });
        expect([kvs[0]?.createRevision, tokens.at(-1)]).toEqual([held.revision, held.revision]);
        await held.release(injectFault()).catch(() => {});
        round++;
      }
    };
    const sessions = await Promise.all(
      Array.from({ length: SESSIONS }, () => {
        const client = connect([`http://127.0.0.1:${proxy.port}`]);
        onTestFinished(() => client.close());
        return client.session({ ttl: 600 });
      }),
    );
    await Promise.all(sessions.flatMap((session) => Array<Session>(TASKS).fill(session)).map(work));
    expect(proxy.cuts).toBeGreaterThan(0);
    await expect
      .poll(() => witness.count(`${name}/`, { prefix: true }), { timeout: 20_000 })
      .toBe(0);
  },
);
