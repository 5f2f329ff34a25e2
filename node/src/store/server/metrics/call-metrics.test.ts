import { expect, test } from 'vitest';
import { FakeCall } from '../../api/testing/fake-call.ts';
import { GrpcStatus } from '../../../foundation/base/index.ts';
import { Metrics } from './metrics.ts';

const PUT = '/etcdserverpb.KV/Put';
const PUT_LABELS = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"';

async function samplesOf(metrics: Metrics, prefix: string): Promise<string[]> {
  return (await metrics.text()).split('\n').filter((line) => line.startsWith(prefix));
}

/** Records a call with this duration. */
function call({ calls }: Metrics, durationMs: number, status: GrpcStatus = GrpcStatus.OK): void {
  const { observer } = calls;
  observer.started?.(PUT, 'unary', 3007);
  observer.received?.(PUT, 'unary', 100);
  observer.sent?.(PUT, 'unary', 30, 1);
  observer.finished?.(PUT, 'unary', status, durationMs, new FakeCall());
}

test('calls and bytes are counted and reported on every scrape', async () => {
  const metrics = new Metrics();
  call(metrics, 1);
  call(metrics, 1, GrpcStatus.Unavailable);
  metrics.calls.observer.started?.(PUT, 'unary', 0);
  for (let scrape = 0; scrape < 2; scrape++) {
    const samples = await samplesOf(metrics, 'grpc_server_');
    expect(samples.filter((line) => !line.endsWith(' 0'))).toEqual([
      `grpc_server_started_total{${PUT_LABELS}} 3`,
      `grpc_server_msg_received_total{${PUT_LABELS}} 2`,
      `grpc_server_msg_sent_total{${PUT_LABELS}} 2`,
      `grpc_server_handled_total{grpc_code="OK",${PUT_LABELS}} 1`,
      `grpc_server_handled_total{grpc_code="Unavailable",${PUT_LABELS}} 1`,
    ]);
    expect(await samplesOf(metrics, 'etcd_network_client_grpc_')).toEqual([
      'etcd_network_client_grpc_received_bytes_total 200',
      'etcd_network_client_grpc_sent_bytes_total 60',
    ]);
    expect(await samplesOf(metrics, 'etcd_server_client_requests_total')).toEqual([
      'etcd_server_client_requests_total{type="unary",client_api_version="unknown"} 1',
      'etcd_server_client_requests_total{type="unary",client_api_version="3.7"} 2',
    ]);
  }
});

test('an unused method exports every status code, so that the first increment is visible', async () => {
  const metrics = new Metrics();
  metrics.calls.show('/etcdserverpb.Watch/Watch', 'bidiStream');
  const labels = 'grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"';
  expect(await samplesOf(metrics, 'grpc_server_')).toEqual([
    `grpc_server_started_total{${labels}} 0`,
    `grpc_server_msg_received_total{${labels}} 0`,
    `grpc_server_msg_sent_total{${labels}} 0`,
    ...Object.keys(GrpcStatus).map(
      (code) => `grpc_server_handled_total{grpc_code="${code}",${labels}} 0`,
    ),
  ]);
  expect(Object.keys(GrpcStatus)).toHaveLength(17);
});

test('--metrics=extensive adds call durations with etcd’s buckets', async () => {
  const metrics = new Metrics('extensive');
  for (const durationMs of [1, 5, 6, 400, 60_000]) call(metrics, durationMs);
  const counts = [2, 3, 3, 3, 3, 3, 4, 4, 4, 4, 4, 5];
  const bounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, '+Inf'];
  const name = 'grpc_server_handling_seconds';
  expect(await samplesOf(metrics, name)).toEqual([
    ...bounds.map((bound, i) => `${name}_bucket{${PUT_LABELS},le="${bound}"} ${counts[i]}`),
    `${name}_sum{${PUT_LABELS}} 60.412`,
    `${name}_count{${PUT_LABELS}} 5`,
  ]);
  expect(await metrics.text()).toContain(`# TYPE ${name} histogram\n`);
});
