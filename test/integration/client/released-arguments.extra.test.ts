// The client of 0.6.0 checked few arguments. Each odd value with which it made a sensible request
// must still lead to the same request.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { InterceptingCall, type Interceptor, type Requester } from '@grpc/grpc-js';
import { expect, onTestFinished, test, vi } from 'vitest';
import { asError } from '../../../node/src/base/index.ts';
import * as current from '../../../node/src/client/index.ts';
import { unlessAborted } from '../../../node/src/client/retry.ts';
import { startCluster } from '../../support/cluster.ts';
import { oddCalls, titleOf, type Api, type OddCall } from './odd-calls.ts';

const RELEASE = '7f4568b3';
const ROOT = join(import.meta.dirname, '../../..');

/** What 0.6.0 did with these was not what the program can have meant, so they are errors now. */
const WRONG_BEFORE = [
  // It sent an empty request.
  /^auth\.\w+ (name|user|role|password)=|peerUrls=\[ 1 \]/,
  // It took these for the ID 1 or 0.
  / (id|lease)=(true|\[ 1 \]|\{\}|URL)$/,
  // It released nothing.
  /^leases\.release lease=(-1|1\.5|1e\+30|'>='|\[Function)/,
  // It ignored these options, or took the value for true.
  / options=(URL|7n|'>='|true|\[ 1 \]|\[Function.*)$/,
  / (prefix|fromKey|serializable|keysOnly|prevKv|ignoreLease|physical|keys|noPut|skipHashCheck)=('>='|-1|\{\}|\[.*|URL)$/,
  // The first event crashed the program.
  / listener=/,
];

/** The client now leaves out a field that is 0, or sets it, which means the same to a server. */
const SAME_MEANING = / lease=(''|false)$|^compare\.\w+ \w+=undefined$/;

/** About a millisecond, which decides the outcome by chance. */
const TINY_TIMEOUT = /timeoutMs=(1\.5|true)$|watch timeoutMs=(7n|\[ 1 \])$/;

/** Both versions pass these to `setTimeout`, which waits a millisecond for each. */
const TINY_WAIT = /^(mutex\.\w+|election\.campaign) timeoutMs=(?!undefined|Infinity|7n)/;

/** 0.6.0 never finishes encoding an infinite number, and crashes on the others. */
const FATAL_BEFORE =
  /(?<!timeoutMs)=Infinity$|timeoutMs=1e\+30$|^(?!op|compare).* signal=(?!undefined)/;

async function releasedClient(): Promise<Api> {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-released-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const paths = ['node/src/base', 'node/src/wire', 'node/src/platform', 'node/src/client'];
  const input = execFileSync('git', ['archive', RELEASE, ...paths], { cwd: ROOT, maxBuffer: 1e8 });
  execFileSync('tar', ['-xf', '-'], { cwd: directory, input });
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
  const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);
  return require(join(directory, 'node/src/client/index.ts')) as Api;
}

/** Records requests as they are encoded, without those that a session sends in the background. */
function recorder(requests: string[]): Interceptor {
  return (options, next) => {
    const { path, requestSerialize } = options.method_definition;
    const sendMessage: Requester['sendMessage'] = (message, send) => {
      try {
        // The client picks lease IDs at random.
        const fixed = message.id > 1000n ? { ...message, id: 1n } : message;
        const isBackground = path.endsWith('KeepAlive') || message.cancelRequest !== undefined;
        if (!isBackground) requests.push(`${path} ${requestSerialize(fixed).toString('hex')}`);
      } catch {
        // grpc-js fails the call for the same reason.
      }
      send(message);
    };
    return new InterceptingCall(next(options), { sendMessage });
  };
}

/** The calls with which a program creates a client. */
function* oddClients(api: Api, options: current.ClientOptions): Generator<OddCall> {
  const [endpoint = ''] = options.endpoints;
  const names = `tls user password token timeoutMs keepAliveTimeMs keepAliveTimeoutMs
    syncIntervalMs maxReconnectDelayMs proxyFor`.split(/\s+/);
  const use =
    (more: object, before = (_: current.Client) => {}, call = {}) =>
    async () => {
      using client = new api.Client({ ...options, ...more });
      before(client);
      const watch = client.watch('a');
      await Promise.all([watch.created, client.get('a', { timeoutMs: 5_000, ...call })]);
    };
  for (const name of names)
    for (const odd of [undefined, null, false, 0, ''])
      yield { title: `new ${name}=${titleOf(odd)}`, name, odd, call: use({ [name]: odd }) };
  const odd = new URL(endpoint);
  const withUrl = {
    'new endpoints=[URL]': use({ endpoints: [odd] }),
    'setEndpoints endpoints=[URL]': use({}, (client) => client.setEndpoints([odd as never])),
    'get endpoint=URL': use({}, undefined, { endpoint: odd }),
  };
  for (const [title, call] of Object.entries(withUrl)) yield { title, name: '', odd, call };
}

/** By title: the first request of each call that the server has responded to, or else the error. */
async function outcomes(api: Api, isWanted: (title: string) => boolean, timeoutMs: number) {
  const cluster = await startCluster({ flags: ['--bcrypt-cost=4', '--unsafe-no-fsync'] });
  onTestFinished(() => cluster.stop());
  const requests: string[] = [];
  const channelOptions = { interceptors: [recorder(requests)] } as never;
  const options = { endpoints: cluster.endpoints, channelOptions };
  const connect = async () => {
    const client = new api.Client(options);
    const all = [...oddClients(api, options), ...oddCalls(api, await client.session())];
    return { client, calls: new Map(all.map(({ title, call }) => [title, call])) };
  };
  let connected = await connect();
  const found = new Map<string, string | Error>();
  for (const title of [...connected.calls.keys()].filter(isWanted)) {
    requests.length = 0;
    const call = connected.calls.get(title)!;
    const error = await unlessAborted(call(), AbortSignal.timeout(timeoutMs)).catch(asError);
    const isResponse = error instanceof api.EtcdError && error.code !== 'DeadlineExceeded';
    // A lock's key contains the session's random ID, and a client's first requests have no order.
    const isCompared = !/^(mutex|election|new|set|get)/.test(title);
    const request = isCompared ? (requests[0] ?? '') : '';
    found.set(title, error === undefined || isResponse ? request : error);
    connected.client.setEndpoints(cluster.endpoints);
    // In 0.6.0, one invalid watch blocks all later ones.
    if (error?.name !== 'TimeoutError') continue;
    connected.client.close();
    connected = await connect();
  }
  connected.client.close();
  return found;
}

test('an odd argument that worked in 0.6.0 leads to the same request', async ({ skip }) => {
  const known = spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: ROOT });
  skip(known.status !== 0, `the Git history does not have release ${RELEASE}`);
  using _ = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const isComparable = (title: string) =>
    ![FATAL_BEFORE, TINY_TIMEOUT, TINY_WAIT].some((pattern) => pattern.test(title));
  const before = await outcomes(await releasedClient(), isComparable, 1_000);
  const worked = (title: string) => typeof before.get(title) === 'string';
  const now = await outcomes(current, worked, 30_000);
  const changed = [...now]
    .filter(([title, outcome]) => String(outcome) !== String(before.get(title)))
    .filter(([title, outcome]) => outcome instanceof Error || !SAME_MEANING.test(title))
    .filter(([title]) => !WRONG_BEFORE.some((pattern) => pattern.test(title)))
    .map(([title, outcome]) => `${title}: was ${String(before.get(title))}, is ${String(outcome)}`);
  expect(now.size).toBeGreaterThan(2_000);
  expect(changed).toEqual([]);
}, 600_000);
