/** The workloads that a full run measures, in their order, and the figures that it publishes. */
import type { Workload } from '../lib/workload.ts';
import {
  lower,
  higher,
  entry,
  p99,
  cpu,
  peak,
  anonymous,
  duration,
  slowestPut,
  start,
  REQUESTS,
  FLOOD,
  STORE,
  WRITES,
  LOADING,
  copying,
  command,
  bulk,
  type Entry,
  type Section,
} from './entries.ts';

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
      bulk('delete-watched', 'Delete of 100,000 keys, with previous values and a watcher'),
      bulk('put-1mb', 'Put of 1 MB, 4 clients'),
    ],
  },
  {
    title: 'JSON gateway',
    text: 'The member and the bystander are those of the large requests.',
    entries: [
      bulk('json-get', 'JSON get, 50 clients'),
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
    title: 'Commands',
    text: [
      '`binnacle ctl` and `binnacle util` are compared with etcdctl and etcdutl. The figures are the command’s own CPU time. Except for the first three rows, the member or',
      'the snapshot has 100,000 values of 700 bytes. The start is the time of the same tool’s `get` of one key, or of its `version`.',
    ].join('\n'),
    entries: [
      entry('ctl-get-1m-plain', '`ctl get` of one key', lower('clientCpuUs', 'CPU')),
      entry(
        'ctl-health-1m-mtls',
        '`ctl endpoint health` with mutual TLS',
        lower('clientCpuUs', 'CPU'),
      ),
      entry('command-version-1m-plain', '`util version`', lower('clientCpuUs', 'CPU')),
      command('get', 'ctl get --prefix'),
      command('get-hex', 'ctl get --prefix --hex'),
      command('get-fields', 'ctl get --prefix -w fields'),
      command('get-json', 'ctl get --prefix -w json'),
      command('get-keys-json', 'ctl get --prefix --keys-only -w json'),
      command('snapshot-status', 'util snapshot status'),
      command('hashkv', 'util hashkv'),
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
    ].join('\n'),
    entries: [
      entry(
        'large-compaction',
        'Compaction of 200,000 revisions, 10 GB',
        duration,
        slowestPut,
        anonymous,
      ),
      ...copying('large', '10 GB', 'defragmentation', 'hashkv', 'snapshot-save'),
      entry('large-join-5mb', 'New member at 5 MB/s of puts, 10 GB', duration, slowestPut),
      entry('large-restart-sigkill', 'Restart after `kill -9`, 10 GB', start),
      entry('large-restart-sigterm', 'Restart after SIGTERM, 10 GB', start, anonymous),
    ],
  },
  {
    title: 'Copying 3 GB',
    text: [
      'As for the large database, with 300,000 values of 10 kB or 3,000,000 values of 1 kB.',
      '',
      'The backup job is `binnacle backup run` for both servers. It copies the database to a local S3 server, restores it into a temporary member and compares it with the source.',
    ].join('\n'),
    entries: [
      ...copying('3gb-10kb', '3 GB of 10 kB values', 'defragmentation', 'hashkv', 'snapshot-save'),
      ...copying(
        '3gb-1kb',
        '3 GB of 1 kB values',
        'defragmentation',
        'hashkv',
        'backup-job',
        'join-20-puts',
      ),
    ],
  },
];

export const ENTRIES: readonly Entry[] = SECTIONS.flatMap(({ entries }) => entries);

export function publishedWorkloads(all: readonly Workload[]): Workload[] {
  return ENTRIES.map(({ name }) => {
    const workload = all.find((each) => each.name === name);
    if (workload === undefined) throw new Error(`there is no workload ${name}`);
    return workload;
  });
}
