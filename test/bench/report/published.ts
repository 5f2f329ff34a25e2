/** The workloads that a full run measures, in their order, and the figures that it publishes. */
import type { Workload } from '../lib/workload.ts';

export interface Measure {
  /** The name of the figure, which ends with its unit. */
  readonly figure: string;
  readonly label: string;
  /** Undefined for a figure that only gives context. */
  readonly better?: 'lower' | 'higher';
}

export interface Entry {
  /** The name of the workload. */
  readonly name: string;
  readonly title: string;
  readonly measures: readonly Measure[];
}

interface Section {
  readonly title: string;
  readonly text: string;
  readonly entries: readonly Entry[];
}

const lower = (figure: string, label: string): Measure => ({ figure, label, better: 'lower' });
const higher = (figure: string, label: string): Measure => ({ figure, label, better: 'higher' });
const entry = (name: string, title: string, ...measures: Measure[]): Entry => ({
  name,
  title,
  measures,
});

const p99 = lower('p99Ms', 'p99 latency');
const cpu = lower('cpuUs', 'CPU per request');
const peak = lower('peakBytes', 'Peak memory');
const anonymous = lower('anonymousBytes', 'Anonymous memory');
const duration = lower('actionMs', 'Duration');
const slowestPut = lower('longestStallMs', 'Slowest put');
const start = lower('startMs', 'Time to the first read');
const REQUESTS = [higher('perSecond', 'Requests per second'), p99, cpu];
const FLOOD = [
  lower('calmP99Ms', 'p99 latency before the flood'),
  lower('p99Ms', 'p99 latency during the flood'),
  higher('floodPerSecond', 'Flood requests per second'),
];

const STORE = [lower('cpuMillicores', 'CPU'), lower('residentBytes', 'Resident memory')];
const WRITES = [
  ...STORE,
  lower('p50Ms', 'Median write latency'),
  lower('p99Ms', 'p99 write latency'),
];
const LOADING = [
  lower('storeCpuUs', 'CPU'),
  peak,
  lower('peakAnonymousBytes', 'Peak anonymous memory'),
  lower('startMs', 'Time until the watch cache is full'),
];

const copying = (group: string, size: string): Entry[] =>
  Object.entries({
    defragmentation: 'Defragmentation',
    hashkv: 'HashKV',
    'snapshot-save': '`etcdctl snapshot save`',
    'backup-job': 'Backup job',
    'join-20-puts': 'New member',
  }).map(([name, title]) => entry(`${group}-${name}`, `${title}, ${size}`, duration, slowestPut));

const bulk = (name: string, title: string): Entry =>
  entry(`bulk-${name}-1m-plain`, title, cpu, lower('bystanderMs', 'Bystander’s slowest read'));

export const SECTIONS: readonly Section[] = [
  {
    title: 'Behind kube-apiserver',
    text: [
      'Each store serves a real kube-apiserver over mutual TLS, and both run at the same time. Each node renews its lease every 10 s. For every 250 nodes, one pod',
      'per second is created, updated four times and deleted. CPU and memory are the sum of the store’s members. They have just started, except in the rows',
      '“after five minutes”, which are closer to members that run for months. Latencies are those of the API server’s clients. The leader is killed three times',
      'at 500 nodes, and the gap is the median of the three.',
      '',
      'For the start of an API server, the stores take turns. One member has 100,000 ConfigMaps of 5 kB, and has just restarted. Peak memory includes the',
      'pages of the database file that etcd maps, and anonymous memory does not.',
    ].join('\n'),
    entries: [
      entry('apiserver-idle-3m', 'Idle API server, three members', ...STORE),
      entry('apiserver-100-nodes-3m', '100 nodes, three members', ...WRITES),
      entry('apiserver-500-nodes-3m', '500 nodes, three members', ...WRITES),
      entry(
        'settled-apiserver-100-nodes-3m',
        '100 nodes, three members, after five minutes',
        ...WRITES,
      ),
      entry(
        'settled-apiserver-500-nodes-3m',
        '500 nodes, three members, after five minutes',
        ...WRITES,
      ),
      entry(
        'apiserver-failover-3m',
        '500 nodes, leader killed',
        lower('gapMs', 'Longest gap in writes'),
        lower('maxMs', 'Slowest write'),
        { figure: 'failedWrites', label: 'Failed writes' },
      ),
      entry('apiserver-idle-1m', 'Idle API server, one member', ...STORE),
      entry('apiserver-100-nodes-1m', '100 nodes, one member', ...WRITES),
      entry('apiserver-500-nodes-1m', '500 nodes, one member', ...WRITES),
      entry('apiserver-start-range-1m', 'API server start, 100,000 objects, Range', ...LOADING),
      entry(
        'apiserver-start-stream-1m',
        'API server start, 100,000 objects, RangeStream',
        ...LOADING,
      ),
    ],
  },
  {
    title: 'One member',
    text: 'Without TLS. Values have 256 bytes, and each client sends its next request as soon as it has a response.',
    entries: [
      entry('range-linearizable-1m-plain-1000c', 'Get, 1,000 clients', ...REQUESTS, peak),
      entry('put-256b-1m-plain-100c', 'Put, 100 clients', ...REQUESTS),
      entry('put-256b-1m-plain-1000c', 'Put, 1,000 clients', ...REQUESTS, peak),
      entry('range-1000-1m-plain-100c', 'List of 1,000 keys, 100 clients', ...REQUESTS),
      entry(
        'watch-1000-on-1-1m-plain',
        'Watch, 1,000 watchers of one prefix',
        higher('perSecond', 'Events per second'),
        p99,
        lower('cpuUs', 'CPU per event'),
      ),
    ],
  },
  {
    title: 'Large requests',
    text: 'One member without TLS has 200,000 values of 256 bytes. A bystander reads one small key every 20 ms on its own connection.',
    entries: [
      bulk('list-descending', 'List of all keys, in descending order'),
      bulk('list-keys-only', 'List of all keys, without values'),
      bulk('list-changed', 'List of the 100 keys that changed since a revision'),
      bulk('watch-catch-up', 'Watcher that catches up on all keys'),
      bulk('delete-watched', 'Delete of 100,000 keys, with previous values and a watcher'),
      bulk('lease-revoke', 'Revocation of a lease with 50,000 keys'),
      bulk('put-1mb', 'Put of 1 MB, 4 clients'),
    ],
  },
  {
    title: 'JSON gateway',
    text: 'The member and the bystander are those of the large requests.',
    entries: [
      bulk('json-get', 'JSON get, 50 clients'),
      bulk('json-put', 'JSON put, 50 clients'),
      bulk('json-list', 'JSON list of all keys'),
      bulk('json-watch', 'Delete of 8,000 keys, with 30 JSON watchers'),
    ],
  },
  {
    title: 'Three members',
    text: 'With mutual TLS. CPU and memory are the sum of all members.',
    entries: [
      entry('range-linearizable-3m-mtls-100c', 'Get, three members, 100 clients', ...REQUESTS),
      entry('put-256b-3m-mtls-100c', 'Put, three members, 100 clients', ...REQUESTS, peak),
      entry(
        'put-256b-3m-mtls-1c',
        'Put, three members, one client',
        lower('p50Ms', 'Median latency'),
        p99,
        cpu,
      ),
      entry(
        'kubernetes-txn-3m-mtls-100c',
        'Compare-and-swap of 1 KiB, three members, 100 clients',
        ...REQUESTS,
      ),
      entry('lease-keepalive-3m-mtls', 'Lease keep-alive, three members, 100 clients', ...REQUESTS),
      entry(
        'connect-3m-mtls',
        '100 new TLS connections',
        p99,
        lower('cpuUs', 'CPU per connection'),
      ),
    ],
  },
  {
    title: 'Kubernetes',
    text: [
      'Three members with mutual TLS. Each node renews its lease every 10 s. For every 5,000 nodes, 20 pods per second are created, updated four times and',
      'deleted. Three API servers each watch 40 resources.',
      '',
      'The largest profile is found in steps of 15%. Each trial lasts through two compactions, which are 5 s apart instead of Kubernetes’ 5 minutes. A profile is',
      'sustained if no request fails, the p99 latency is at most 250 ms, each compaction finishes within its interval, and the watchers are at most 1 s behind at',
      'the end. The members and the load generator share the machine’s cores, and the database contains little besides the leases. For comparison, GKE’s published',
      'mark is 130,000 nodes, or 13,000 lease updates per second.',
    ].join('\n'),
    entries: [
      entry(
        'kubernetes-profile-3m-mtls',
        'Kubernetes profile, 5,000 nodes',
        lower('p50Ms', 'Median latency'),
        p99,
        cpu,
        peak,
      ),
      entry(
        'kubernetes-capacity-3m-mtls',
        'Largest sustained Kubernetes profile',
        higher('nodes', 'Nodes'),
        { figure: 'leaseUpdatesPerSecond', label: 'Lease updates per second' },
        { figure: 'memberCores', label: 'CPU per member' },
        { figure: 'generatorCores', label: 'CPU of the load generator' },
      ),
    ],
  },
  {
    title: 'Fairness',
    text: 'One member without TLS serves 50 clients that each send 20 requests per second, while another client floods it. The latency is that of the 50 clients.',
    entries: [
      entry('fair-shares-puts-1m-plain', 'Flood of puts', ...FLOOD),
      entry('fair-shares-lists-1m-plain', 'Flood of 10,000-key lists', ...FLOOD),
      entry('fair-shares-watches-1m-plain', 'Flood of new watchers', ...FLOOD),
    ],
  },
  {
    title: 'Footprint',
    text: 'The members have just started. The idle member is measured 45 s after its last write. The first puts come from 1,000 clients over mutual TLS.',
    entries: [
      entry(
        'idle-1m-plain',
        'Idle member with 1,000 keys',
        lower('residentBytes', 'Resident memory'),
        anonymous,
      ),
      entry('ctl-get-1m-plain', '`binnacle ctl get` or `etcdctl get`', lower('clientCpuUs', 'CPU')),
      entry(
        'ctl-health-1m-mtls',
        '`endpoint health` probe with mutual TLS',
        lower('clientCpuUs', 'CPU'),
      ),
      entry('first-puts-3m-mtls-1000c', 'First 60,000 puts, three members', ...REQUESTS),
    ],
  },
  {
    title: 'Slow disk',
    text: 'Three members without TLS. Each sync on the leader takes 800 ms, while the followers receive 100 puts per second.',
    entries: [
      entry(
        'slow-leader-disk-3m-plain',
        'Leader with a slow disk',
        slowestPut,
        lower('afterP99Ms', 'p99 latency after 10 s'),
      ),
    ],
  },
  {
    title: 'Sustained overwrites',
    text: [
      'One member has 20,000 values of 10 kB and an auto-compaction retention of 2 s. For 16 s, 2,000 of them are overwritten at half of that server’s own maximum rate.',
      'File growth is the growth in the last 8 s, as a percentage of the bytes written in that time. It is near 0% if the file size levels off.',
    ].join('\n'),
    entries: [
      entry(
        'sustained-overwrite-1m-plain',
        'Overwrites at half the maximum rate',
        higher('perSecond', 'Puts per second'),
        { figure: 'fileBytes', label: 'Final file size' },
        { figure: 'growthPercent', label: 'File growth' },
      ),
    ],
  },
  {
    title: 'Large database',
    text: [
      'One member without TLS has 1,000,000 values of 10 kB. Except during restarts, it receives 20 puts per second unless another rate is given. The compaction',
      'follows 200,000 overwrites of random keys. Before a restart, the member’s files are evicted from the page cache.',
      '',
      'The backup job is `binnacle backup run` for both servers. It copies the database to a local S3 server, restores it into a temporary member and compares it with the source.',
    ].join('\n'),
    entries: [
      entry(
        'large-compaction',
        'Compaction of 200,000 revisions, 10 GB',
        duration,
        slowestPut,
        anonymous,
      ),
      ...copying('large', '10 GB'),
      entry('large-join-5mb', 'New member at 5 MB/s of puts, 10 GB', duration, slowestPut),
      entry('large-restart-sigkill', 'Restart after `kill -9`, 10 GB', start),
      entry('large-restart-sigterm', 'Restart after SIGTERM, 10 GB', start, anonymous),
    ],
  },
  {
    title: 'Copying 3 GB',
    text: 'As for the large database, with 300,000 values of 10 kB or 3,000,000 values of 1 kB.',
    entries: [
      ...copying('3gb-10kb', '3 GB of 10 kB values'),
      ...copying('3gb-1kb', '3 GB of 1 kB values'),
    ],
  },
];

export const ENTRIES: readonly Entry[] = SECTIONS.flatMap(({ entries }) => entries);

/** The name prefixes of the workloads that `--main` measures. */
const MAIN = [
  'apiserver-',
  'kubernetes-profile-',
  'kubernetes-capacity-',
  'idle-',
  'ctl-',
  'put-256b-3m-mtls-100c',
  'range-linearizable-3m-mtls-100c',
];

export function publishedWorkloads(all: readonly Workload[], isMainOnly = false): Workload[] {
  const isMain = ({ name }: Entry): boolean => MAIN.some((prefix) => name.startsWith(prefix));
  return (isMainOnly ? ENTRIES.filter(isMain) : ENTRIES).map(({ name }) => {
    const workload = all.find((each) => each.name === name);
    if (workload === undefined) throw new Error(`there is no workload ${name}`);
    return workload;
  });
}
