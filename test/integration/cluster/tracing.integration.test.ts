// --enable-distributed-tracing: a collector receives the same spans as from etcd.
import { existsSync, readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import {
  ClusterService,
  Compare,
  KVService,
  LeaseService,
  PutRequest,
  RangeRequest,
  RequestOp,
  WatchCreateRequest,
  WatchRequest,
  WatchService,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { LockService } from '../../../node/src/foundation/wire/gen/v3lock.ts';
import type { Method } from '../../../node/src/foundation/wire/index.ts';
import { Caller, errorOf } from '../../support/caller.ts';
import { startCluster, type ClusterOptions, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/paths.ts';
import { TraceCollector, type ReceivedSpan } from '../../support/trace-collector.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const ETCD = oracle('etcd');
const hasEtcd = existsSync(ETCD);
if (!hasEtcd) console.log(`skipped: the spans of etcd, which test/conformance builds at ${ETCD}`);
/** Starts etcd with the arguments of a member. */
const asEtcd: ClusterOptions['place'] = () => ({
  launch: () => ({ command: ['sh', '-c', 'shift; exec "$0" "$@"', ETCD] }),
});
const PARENT = 'b7ad6b7169203331';

let collector: TraceCollector;
let cluster: TestCluster | undefined;
let caller: Caller | undefined;
beforeEach(async () => {
  collector = await TraceCollector.start();
});
afterEach(async () => {
  caller?.close();
  await cluster?.stop();
  collector.stop();
});

async function start(flags: readonly string[], place?: ClusterOptions['place']): Promise<Caller> {
  const tracing = ['--enable-distributed-tracing', '--distributed-tracing-address'];
  cluster = await startCluster({
    flags: [...tracing, collector.address, ...flags],
    ...(place && { place }),
  });
  caller = new Caller(cluster.member(0).clientUrl);
  return caller;
}

/** Makes calls that each start their own trace, numbered from 1. */
class TracedCaller {
  private calls = 0;
  private readonly caller: Caller;

  constructor(caller: Caller) {
    this.caller = caller;
  }

  unary<Req, Res>(method: Method<Req, Res>, request: Partial<Req> = {}): Promise<Res> {
    return this.caller.unary(method, request, 5_000, this.headers());
  }

  /**
   * Opens a stream and sends `request`, then the result of `reply` for each response, until that
   * ends the stream.
   */
  stream<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    reply: (response: Res) => Req | 'end' | 'cancel',
  ): Promise<void> {
    const stream = this.caller.stream(method, this.headers());
    return new Promise((resolve) => {
      stream.on('error', () => resolve());
      stream.on('end', resolve);
      stream.on('data', (response: Res) => {
        const next = reply(response);
        if (next === 'end') stream.end();
        else if (next === 'cancel') stream.cancel();
        else stream.write(next);
      });
      stream.write(request);
    });
  }

  private headers(): Record<string, string> {
    const trace = String(++this.calls).padStart(32, '0');
    return { traceparent: `00-${trace}-${PARENT}-01`, tracestate: 'vendor=1' };
  }
}

const key = utf8FromText('a');

async function callEverything(caller: Caller): Promise<void> {
  const traced = new TracedCaller(caller);
  const put = RequestOp.create({ requestPut: PutRequest.create({ key: utf8FromText('b') }) });
  const get = RequestOp.create({ requestRange: RangeRequest.create({ key }) });
  await traced.unary(KVService.put, { key });
  await traced.unary(KVService.range, { key, rangeEnd: utf8FromText('c'), limit: 7 });
  await traced.unary(KVService.txn, { compare: [Compare.create({ key })], success: [put, get] });
  await traced.unary(KVService.txn, { failure: [get] });
  await traced.unary(KVService.deleteRange, { key: utf8FromText('b') });
  await errorOf(traced.unary(KVService.put));
  await errorOf(traced.unary(KVService.put, { key, lease: 77n }));
  await errorOf(traced.unary(KVService.range, { key, revision: 1000 }));
  await traced.unary(KVService.compact, { revision: 2, physical: true });
  const { id } = await traced.unary(LeaseService.leaseGrant, { ttl: 100 });
  await traced.stream(LeaseService.leaseKeepAlive, { id }, () => 'end');
  await traced.unary(LeaseService.leaseRevoke, { id });
  await traced.unary(LockService.lock, { name: key });
  const createRequest = WatchCreateRequest.create({ key, prevKv: true });
  await traced.stream(WatchService.watch, WatchRequest.create({ createRequest }), (response) => {
    const cancelRequest = { watchId: response.watchId };
    return response.created ? WatchRequest.create({ cancelRequest }) : 'cancel';
  });
  // After this call, the server has seen the end of the stream.
  await traced.unary(ClusterService.memberList);
}

/** Keeps what both servers must agree on: everything except times, IDs and ports. */
function summary(spans: readonly ReceivedSpan[]): unknown[] {
  const names = new Map(spans.map(({ spanId, name }) => [spanId, name]));
  const shown = spans.map((span) => {
    const { name, kind, flags, state, status, scope, resource } = span;
    const attributes = Object.entries(span.attributes).map(([key, value]) =>
      /port$|^id$|lease$|first_key$/.test(key) ? `${key} ${typeof value}` : `${key} ${value}`,
    );
    return {
      trace: Number(span.traceId),
      parent: names.get(span.parentId) ?? span.parentId,
      name,
      kind,
      flags,
      state,
      status,
      scope,
      resource,
      attributes: attributes.sort(),
      events: span.events.map((event) => event.name),
    };
  });
  return shown.sort((a, b) => a.trace - b.trace || a.name.localeCompare(b.name));
}

/** Makes all calls, then stops the server so that it flushes its spans. */
async function spansOf(flags: readonly string[], place?: ClusterOptions['place']) {
  const identity = ['--distributed-tracing-service-name', 'store'];
  identity.push('--distributed-tracing-instance-id', 'first');
  await callEverything(await start([...identity, ...flags], place));
  await cluster?.member(0).stop();
  await cluster?.stop();
  return summary(collector.spans.splice(0));
}

test.skipIf(!hasEtcd)('spans match etcd’s', async () => {
  const theirs = await spansOf([], asEtcd);
  expect(theirs.length).toBeGreaterThan(25);
  expect(await spansOf([])).toEqual(theirs);
});

test('a member works without its collector, warns once, and sends spans when it returns', async () => {
  collector.stop();
  const everything = ['--distributed-tracing-sampling-rate', '1000000'];
  const caller = await start(everything);
  const member = cluster!.member(0);
  const warnings = () =>
    readFileSync(member.logFile, 'utf8').split('failed to send spans to the trace collector')
      .length - 1;
  // More than one batch, so that they are sent immediately.
  const put = (count: number) =>
    Promise.all(Array.from({ length: count }, () => caller.unary(KVService.put, { key })));
  await put(300);
  await eventually('a warning', () => warnings() === 1);
  await put(1000);
  const metrics = await cluster!.get(member, '/metrics');
  const [, dropped] = /^binnacle_tracing_dropped_spans_total (\d+)$/m.exec(metrics) ?? [];
  expect(Number(dropped)).toBeGreaterThan(0);

  collector = await TraceCollector.start(collector.port);
  await eventually('what there was room for', () => collector.spans.length === 2048);
  // Puts that are applied together end before their calls do.
  const roots = collector.spans.filter(({ parentId }) => parentId === '');
  expect(new Set(roots.map(({ name }) => name))).toEqual(new Set(['etcdserverpb.KV/Put']));
  await put(1);
  await member.stop();
  expect(collector.spans).toHaveLength(2050);
  expect([member.exitCode, warnings()]).toEqual([0, 1]);
});
