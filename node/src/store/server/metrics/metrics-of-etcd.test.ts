// Sends the same requests to Binnacle and to etcd, and compares their /metrics.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { EtcdMember, etcdBinary } from '../../peer/testing/etcd.ts';
import { freePorts } from '../../../foundation/platform/testing/ports.ts';
import { startMember } from '../start-member.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const ETCDCTL = join(dirname(etcdBinary), 'etcdctl');
const missing = !existsSync(etcdBinary) || !existsSync(ETCDCTL);
if (missing)
  console.warn(`skipped: ${etcdBinary} is not there (test/conformance/build-oracles.sh)`);

/** etcd metrics that do not apply to Binnacle or that would slow down requests. */
const NO_COUNTERPART = [
  // bbolt's commit phases, and etcd's separate index compaction.
  'etcd_debugging_disk_backend_commit_rebalance_duration_seconds',
  'etcd_debugging_disk_backend_commit_spill_duration_seconds',
  'etcd_debugging_disk_backend_commit_write_duration_seconds',
  'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds',
  // Watch streams have no send loop.
  'etcd_debugging_server_watch_send_loop_control_stream_duration_seconds',
  'etcd_debugging_server_watch_send_loop_progress_duration_seconds',
  'etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds',
  'etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds',
  // The v2 store and the gRPC proxy.
  'etcd_debugging_store_watch_requests_total',
  'etcd_debugging_store_watchers',
  'etcd_grpc_proxy_cache_hits_total',
  'etcd_grpc_proxy_cache_keys_total',
  'etcd_grpc_proxy_cache_misses_total',
  'etcd_grpc_proxy_events_coalescing_total',
  'etcd_grpc_proxy_watchers_coalescing_total',
  // Would require two clock reads per range.
  'etcd_server_range_duration_seconds',
  'etcd_server_go_version',
];

/** The values that the requests below must produce on both servers. */
const EXPECTED: Readonly<Record<string, number>> = {
  etcd_mvcc_put_total: 4,
  etcd_mvcc_delete_total: 1,
  etcd_debugging_mvcc_events_total: 2,
  etcd_debugging_mvcc_pending_events_total: 0,
  etcd_debugging_store_expires_total: 0,
  etcd_debugging_lease_granted_total: 2,
  etcd_debugging_lease_revoked_total: 1,
  etcd_debugging_server_lease_expired_total: 1,
  'etcd_debugging_lease_ttl_total_bucket{le="64"}': 1,
  'etcd_debugging_lease_ttl_total_bucket{le="128"}': 2,
  'etcd_debugging_lease_ttl_total_bucket{le="1.048576e+06"}': 2,
  etcd_debugging_lease_ttl_total_sum: 102,
  etcd_debugging_mvcc_db_compaction_keys_total: 1,
  etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count: 1,
  etcd_disk_backend_defrag_duration_seconds_count: 1,
  etcd_disk_backend_snapshot_duration_seconds_count: 1,
  etcd_disk_defrag_inflight: 0,
  etcd_mvcc_hash_duration_seconds_count: 1,
  etcd_mvcc_hash_rev_duration_seconds_count: 1,
  'etcd_server_apply_duration_seconds_count{op="Put",success="true",version="v3"}': 3,
  'etcd_server_apply_duration_seconds_count{op="Compaction",success="true",version="v3"}': 2,
  'etcd_server_apply_duration_seconds_count{op="Txn",success="true",version="v3"}': 1,
  'etcd_server_apply_duration_seconds_count{op="LeaseRevoke",success="false",version="v3"}': 1,
  'etcd_server_client_requests_total{client_api_version="3.7",type="stream"}': 2,
  etcd_server_health_failures: 0,
  etcd_server_health_success: 1,
  'etcd_server_healthcheck{name="linearizable_read",type="readyz"}': 1,
  'etcd_server_healthchecks_total{name="linearizable_read",status="success",type="readyz"}': 1,
  'etcd_server_learner_promote_failures{Reason="etcdserver: can only promote a learner member which is in sync with leader"}': 1,
  etcd_server_learner_promote_successes: 0,
  etcd_server_read_indexes_failed_total: 0,
  'etcd_server_request_duration_seconds_count{success="true",type="Put"}': 3,
  'etcd_server_request_duration_seconds_count{success="true",type="Txn"}': 1,
  etcd_server_slow_read_indexes_total: 0,
  'grpc_server_msg_received_total{grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}': 3,
  'grpc_server_msg_sent_total{grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}': 3,
  // Received counts differ, because etcd also counts the end of a stream.
  'grpc_server_msg_sent_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}': 2,
};

const directory = mkdtempSync(join(tmpdir(), 'binnacle-metrics-'));
const closers: (() => Promise<void>)[] = [];
const urls = { binnacle: '', etcd: '' };

beforeAll(async () => {
  const [client = 0, peer = 0, etcdClient = 0, etcdPeer = 0] = await freePorts(4);
  urls.binnacle = `http://127.0.0.1:${client}`;
  const peerUrl = `http://127.0.0.1:${peer}`;
  const config = buildConfig(
    new Map([
      ['name', 'm0'],
      ['data-dir', join(directory, 'm0')],
      ['initial-cluster', `m0=${peerUrl}`],
      ['listen-peer-urls', peerUrl],
      ['initial-advertise-peer-urls', peerUrl],
      ['listen-client-urls', urls.binnacle],
      ['advertise-client-urls', urls.binnacle],
    ]),
  );
  const unexpected = (): void => expect.unreachable('the member ended');
  const end = { onFatal: unexpected, onRemoved: unexpected };
  const running = await startMember(config, SILENT_LOGGER, end);
  closers.push(() => running.stop());
  if (missing) return;
  const etcd = new EtcdMember([`http://127.0.0.1:${etcdPeer}`], etcdClient, []);
  urls.etcd = etcd.clientUrl;
  closers.push(() => etcd.stop());
});
afterAll(async () => {
  for (const close of closers) await close();
  rmSync(directory, { recursive: true });
});

const get = async (url: string): Promise<string> => (await fetch(url)).text();

async function ctl(url: string, ...words: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(ETCDCTL, [`--endpoints=${url}`, ...words]);
  return stdout;
}

/** Runs a command until its output contains `said`. */
async function until(said: string, input: string, url: string, ...words: string[]): Promise<void> {
  const child = spawn(ETCDCTL, [`--endpoints=${url}`, ...words]);
  child.stdin.end(input);
  let text = '';
  for await (const piece of child.stdout) {
    text += String(piece);
    if (text.includes(said)) break;
  }
  const exited = child.exitCode === null ? once(child, 'exit') : undefined;
  child.kill('SIGKILL');
  await exited;
}

async function ask(url: string): Promise<void> {
  const isReady = () => get(`${url}/readyz/serializable_read`).catch(String);
  await expect.poll(isReady, { timeout: 10_000 }).toBe('ok\n');
  await ctl(url, 'lease', 'grant', '2');
  await ctl(url, 'put', 'a', '1');
  await ctl(url, 'put', 'a', '2');
  await ctl(url, 'put', 'b', '3');
  await ctl(url, 'del', 'b');
  await until('OK', '\nput a 4\n\n\n', url, 'txn');
  await ctl(url, 'compaction', '--physical', '3');
  await expect(ctl(url, 'compaction', '3')).rejects.toThrow('has been compacted');
  await until('4', '', url, 'watch', 'a', '--rev=3');
  await ctl(url, 'lease', 'grant', '100');
  await expect(ctl(url, 'lease', 'revoke', '77')).rejects.toThrow('lease not found');
  await ctl(url, 'endpoint', 'hashkv');
  await fetch(`${url}/v3/maintenance/hash`, { method: 'POST', body: '{}' });
  await ctl(url, 'snapshot', 'save', join(directory, `${new URL(url).port}.db`));
  await ctl(url, 'defrag');
  const added = await ctl(
    url,
    'member',
    'add',
    'm1',
    '--learner',
    '--peer-urls=http://127.0.0.1:1',
  );
  const id = /Member +([0-9a-f]+) added/.exec(added)?.[1] ?? '';
  await expect(ctl(url, 'member', 'promote', id)).rejects.toThrow('in sync with leader');
  await get(`${url}/health`);
  await get(`${url}/readyz`);
  const expired = /^etcd_debugging_server_lease_expired_total 1$/m;
  await expect.poll(() => get(`${url}/metrics`), { timeout: 10_000 }).toMatch(expired);
}

interface Family {
  readonly type: string;
  /** The label names of the exported series. */
  readonly labels: string[];
}

interface Shown {
  readonly families: Map<string, Family>;
  readonly values: Map<string, number>;
}

/** Sorts labels, because their order is insignificant. */
function read(text: string): Shown {
  const families = new Map<string, Family>();
  const values = new Map<string, number>();
  let family: Family = { type: '', labels: [] };
  for (const line of text.split('\n')) {
    const [, about, name = '', rest = ''] = /^# (TYPE) (\S+) (.*)$/.exec(line) ?? [];
    if (about === 'TYPE') families.set(name, (family = { type: rest, labels: [] }));
    const sample = /^([a-z_]+)(?:\{(.*)\})? (\S+)$/.exec(line);
    if (sample === null) continue;
    const labels = [...(sample[2] ?? '').matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)];
    for (const [, label = ''] of labels)
      if (label !== 'le' && !family.labels.includes(label)) family.labels.push(label);
    family.labels.sort();
    const sorted = labels.map(([whole]) => whole).sort();
    const key = sorted.length > 0 ? `${sample[1]}{${sorted.join()}}` : `${sample[1]}`;
    values.set(key, Number(sample[3]));
  }
  return { families, values };
}

const picked = ({ values }: Shown) =>
  Object.fromEntries(Object.keys(EXPECTED).map((name) => [name, values.get(name)]));

test.skipIf(missing)(
  'a member exports the same metrics as etcd, in the same format',
  async () => {
    await Promise.all([ask(urls.binnacle), ask(urls.etcd)]);
    const ours = read(await get(`${urls.binnacle}/metrics`));
    const etcd = read(await get(`${urls.etcd}/metrics`));
    expect.soft(picked(etcd)).toEqual(EXPECTED);
    expect.soft(picked(ours)).toEqual(EXPECTED);

    const names = [...etcd.families.keys()].filter((name) => /^(etcd|grpc|os)_/.test(name));
    const absent = names.filter((name) => !ours.families.has(name));
    expect.soft(absent.filter((name) => !NO_COUNTERPART.includes(name))).toEqual([]);
    for (const name of names) {
      const family = ours.families.get(name);
      if (family === undefined) continue;
      // A metric without observations has no labels, and on a slow machine etcd may already have
      // probed its peer.
      const isShown = [ours, etcd].every(({ values }) =>
        [...values.keys()].some((key) => key.startsWith(name)),
      );
      const [shown, expected] = [family, etcd.families.get(name)].map((one) =>
        isShown ? { name, ...one } : { name, ...one, labels: [] },
      );
      expect.soft(shown).toEqual(expected);
    }
    const faked = NO_COUNTERPART.filter((name) => ours.families.has(name));
    expect(faked).toEqual([]);
  },
  120_000,
);

/** Its items fail if one of these is absent. The other items have a default, or sum up a list. */
const READ_BY_ZABBIX = `
  etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_pending
  etcd_server_proposals_committed_total etcd_server_proposals_applied_total
  etcd_server_proposals_failed_total etcd_network_client_grpc_received_bytes_total
  etcd_network_client_grpc_sent_bytes_total etcd_mvcc_db_total_size_in_bytes etcd_mvcc_put_total
  etcd_mvcc_delete_total etcd_debugging_mvcc_range_total etcd_debugging_mvcc_keys_total
  etcd_debugging_mvcc_pending_events_total etcd_debugging_store_expires_total
  process_start_time_seconds process_resident_memory_bytes process_cpu_seconds_total
  ${process.platform === 'linux' ? 'process_virtual_memory_bytes process_open_fds process_max_fds' : ''}`;

test('a member exports what Zabbix’s template “Etcd by HTTP” reads', async () => {
  await expect.poll(() => get(`${urls.binnacle}/readyz`).catch(String)).toBe('ok\n');
  const { values } = read(await get(`${urls.binnacle}/metrics`));
  expect(READ_BY_ZABBIX.match(/\w+/g)?.filter((name) => !values.has(name))).toEqual([]);
  expect(values.get('etcd_debugging_mvcc_range_total')).toBe(values.get('etcd_mvcc_range_total'));
});
