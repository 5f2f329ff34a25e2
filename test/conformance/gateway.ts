/**
 * Sends the same requests to the JSON gateways of both servers. Responses must match, except for
 * random IDs and the wording of parse errors.
 */
import assert from 'node:assert/strict';
import { EtcdctlCluster } from '../support/etcdctl-cluster.ts';
import { oracle, scratchDirectory, serverBinary } from '../support/paths.ts';
import type { Report } from '../support/report.ts';

type Json = Record<string, unknown>;

interface Request {
  readonly path: string;
  /** Objects are sent as JSON. */
  readonly body?: Json | string;
  readonly method?: string;
  readonly headers?: Record<string, string>;
  /** The number of lines of a stream to compare before disconnecting. */
  readonly lines?: number;
}

/** Text as base64. */
const b = (text: string): string => btoa(text);

const WRITES: readonly Request[] = [
  { path: '/v3/kv/put', body: { key: b('a'), value: b('1') } },
  { path: '/v3/kv/put', body: { key: b('a'), value: b('2'), prev_kv: true } },
  { path: '/v3/kv/put', body: { key: b('b'), value: b('3'), lease: '99' } },
  { path: '/v3/lease/grant', body: { ID: '7587862094480836873', TTL: '600' } },
  { path: '/v3/kv/put', body: `{"key":"${b('b')}","lease":7587862094480836873}` },
  { path: '/v3/kv/lease/timetolive', body: { ID: '7587862094480836873', keys: true } },
  { path: '/v3/lease/leases', body: {} },
  {
    path: '/v3/kv/txn',
    body: {
      compare: [{ key: b('a'), target: 'VERSION', result: 'GREATER', version: '1' }],
      success: [
        { requestPut: { key: b('c'), value: b('4') } },
        { request_range: { key: b('a'), range_end: b('z'), sort_order: 'DESCEND', limit: 2 } },
        { request_txn: { failure: [{ request_delete_range: { key: b('none') } }] } },
      ],
    },
  },
  { path: '/v3/kv/txn', body: { compare: [{ key: b('a'), version: '1', value: b('1') }] } },
  { path: '/v3/kv/txn', body: { success: [{ request_put: {} }] } },
  { path: '/v3/kv/deleterange', body: { key: b('c'), prev_kv: true } },
  { path: '/v3/kv/compaction', body: { revision: '3' } },
];

const READS: readonly Request[] = [
  { path: '/v3/kv/range', body: { key: b('a'), range_end: 'AA' } },
  { path: '/v3/kv/range', body: { key: b('a'), rangeEnd: 'AA==', countOnly: true } },
  { path: '/v3beta/kv/range', body: { key: b('a') } },
  { path: '/v3/kv/range', body: { key: b('a'), revision: '2' } },
  { path: '/v3/kv/range', body: { key: b('a'), revision: '999' } },
  { path: '/v3/kv/range', body: { key: b('a'), sort_order: 'SIDEWAYS', colour: [] } },
  { path: '/v3/kv/range', body: `{"key":"${b('a')}"} and more` },
  { path: '/v3/kv/range', body: { key: b('a') }, headers: { 'Grpc-Timeout': 'zz' } },
  { path: '/v3/kv/range', body: '' },
  { path: '/v3/kv/range', body: '[]' },
  { path: '/v3/kv/range', body: '{"key":' },
  { path: '/v3/kv/range', body: { key: 1 } },
  { path: '/v3/kv/range', body: { key: '!!' } },
  { path: '/v3/kv/range', body: { key: b('a'), limit: 1.5 } },
  { path: '/v3/kv/range', body: { key: b('a'), limit: '9223372036854775808' } },
  { path: '/v3/kv/range', method: 'GET' },
  { path: '/v3/kv/nothing', body: {} },
  { path: '/v3/kv/range/', body: {} },
  { path: '/v3/lease/revoke', body: { ID: '77' } },
  { path: '/v3/lease/keepalive', body: '{"ID":"5"}{"ID":"7587862094480836873"}', lines: 2 },
  {
    path: '/v3/watch',
    body: { create_request: { key: b('b'), start_revision: '4', prev_kv: true } },
    lines: 2,
  },
  { path: '/v3/watch', body: { create_request: { key: b('a'), start_revision: '1' } }, lines: 2 },
  { path: '/v3/election/leader', body: { name: b('none') } },
  { path: '/v3/auth/status', body: {} },
  { path: '/v3/auth/authenticate', body: { name: 'root', password: 'x' } },
  { path: '/v3/auth/enable', body: {} },
  { path: '/v3/cluster/member/remove', body: { ID: '77' } },
  { path: '/v3/maintenance/alarm', body: { action: 'GET', alarm: 'NOSPACE' } },
  { path: '/v3/maintenance/hashkv', body: {} },
  { path: '/v3/kv/range', method: 'OPTIONS' },
];

export async function gatewayTests(report: Report): Promise<void> {
  const start = (binary: string, name: string): Promise<EtcdctlCluster> =>
    EtcdctlCluster.start({
      binary,
      members: 1,
      directory: scratchDirectory(`gateway-${name}`),
      tls: false,
    });
  const theirs = await start(oracle('etcd'), 'etcd');
  const ours = await start(serverBinary, 'ours');
  try {
    for (const request of [...WRITES, ...READS])
      await report.test(nameOf(request), async () => {
        const [expected, response] = await Promise.all([ask(theirs, request), ask(ours, request)]);
        assert.deepEqual(response, expected);
      });
    await report.test('watch over a WebSocket', async () => {
      const [expected, response] = await Promise.all([talk(theirs), talk(ours)]);
      assert.deepEqual(response, expected);
    });
    // This runs last because it breaks the quorum.
    await report.test('a second member before the first has started', async () => {
      const add = (cluster: EtcdctlCluster, port: number): Promise<unknown> =>
        ask(cluster, {
          path: '/v3/cluster/member/add',
          body: { peerURLs: [`http://127.0.0.1:${port}`] },
        });
      for (const cluster of [theirs, ours]) await add(cluster, 1);
      assert.deepEqual(await add(ours, 2), await add(theirs, 2));
    });
  } finally {
    await Promise.all([theirs.stop(), ours.stop()]);
  }
}

const nameOf = ({ method = 'POST', path, body }: Request): string =>
  `${method} ${path} ${typeof body === 'string' ? body : JSON.stringify(body ?? '')}`;

/** Returns the status, content type and body, without cluster-specific values. */
async function ask(cluster: EtcdctlCluster, request: Request): Promise<unknown> {
  const { path, body, method = 'POST', headers = {}, lines } = request;
  const abort = new AbortController();
  const response = await fetch(`${cluster.endpoints[0]}${path}`, {
    method,
    headers,
    signal: abort.signal,
    ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  });
  const { status } = response;
  const type = response.headers.get('content-type');
  const allowed = response.headers.get('access-control-allow-origin');
  const text = lines === undefined ? await response.text() : await linesOf(response, lines);
  abort.abort();
  const said = text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => comparable(JSON.parse(line) as Json));
  return { status, type, allowed, said };
}

/** The first lines of a stream. */
async function linesOf(response: Response, count: number): Promise<string> {
  let text = '';
  const decoder = new TextDecoder();
  // It is a stream, so it has a body.
  for await (const piece of response.body!) {
    text += decoder.decode(piece, { stream: true });
    if (text.split('\n').length > count) break;
  }
  return text;
}

const RANDOM = new Set(['cluster_id', 'member_id', 'raft_term', 'hash', 'TTL']);
/** The wording of parse errors may differ. */
const OF_THE_PARSER =
  /^proto:|^unexpected EOF| must be .*, not |not valid JSON|cannot be set together/;

function comparable(value: unknown): unknown {
  if (typeof value === 'string') return OF_THE_PARSER.test(value) ? '(the parser’s)' : value;
  if (Array.isArray(value)) return value.map(comparable);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, held]) => [name, RANDOM.has(name) ? '…' : comparable(held)]),
  );
}

/** Creates a watch, receives an event and requests progress on one connection. */
async function talk(cluster: EtcdctlCluster): Promise<unknown[]> {
  const url = `${cluster.endpoints[0]!.replace('http', 'ws')}/v3/watch`;
  const socket = new WebSocket(url);
  const messages: unknown[] = [];
  let heard = (): void => {};
  socket.onmessage = ({ data }) => {
    messages.push(comparable(JSON.parse(String(data))));
    heard();
  };
  const next = (): Promise<void> => new Promise((resolve) => void (heard = resolve));
  await new Promise((resolve, reject) => {
    socket.onopen = resolve;
    socket.onerror = reject;
  });
  const created = next();
  socket.send(JSON.stringify({ create_request: { key: b('ws') } }));
  await created;
  const told = next();
  await ask(cluster, { path: '/v3/kv/put', body: { key: b('ws'), value: b('1') } });
  await told;
  const progress = next();
  socket.send('{"progress_request":{}}');
  await progress;
  socket.close();
  return messages;
}
