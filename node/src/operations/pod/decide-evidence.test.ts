// Each case isolates one piece of evidence on which the startup decision depends.
import { expect, test } from 'vitest';
import { decide } from './decide.ts';
import type { Situation } from './situation.ts';
import {
  CLUSTER,
  EMPTY,
  HOLDING,
  OTHER_CLUSTER,
  SILENT,
  data,
  decided,
  member,
  peers,
  record,
  running,
  situation,
} from './testing/situations.ts';

const ETCD = { kind: 'unreachable', reason: 'status 404', runsEtcd: true } as const;
const OTHERS = [member(1), member(2)];
const placeholder = record({ placeholderGeneration: 1 });
const founding = record({ state: 'founding' });

test.each<[string, Partial<Situation>, string]>([
  [
    'an empty pod joins a member, although etcd runs in another pod',
    { peers: peers(running({ members: OTHERS }), ETCD) },
    'join',
  ],
  [
    'only its founder runs a placeholder',
    { ordinal: 1, record: placeholder, disk: data() },
    'wait WaitingForRestore',
  ],
  [
    'a founder that has lost the placeholder waits',
    { record: placeholder },
    'wait WaitingForRestore',
  ],
  [
    'a staged restore of another generation is not committed',
    {
      record: record({ generation: 3 }),
      disk: data({ staged: { clusterId: CLUSTER, generation: 2 } }),
      peers: peers(running({ generation: 3 })),
    },
    'replace',
  ],
  [
    'a newer generation of another cluster is no evidence',
    { disk: data(), peers: peers(running({ clusterId: OTHER_CLUSTER, generation: 2 })) },
    'resume',
  ],
  [
    'a member that has left joins a newer generation',
    { disk: data({ hasLeft: true }), peers: peers(running({ generation: 2, members: OTHERS })) },
    'join',
  ],
  [
    'a removal counts without a quorum',
    { disk: data(), peers: peers(running({ isRemoved: true, isConfirmed: false })) },
    'wait WaitingForQuorum',
  ],
  [
    'a confirmed list without the member is a removal',
    { disk: data(), peers: peers(running({ members: OTHERS })) },
    'join',
  ],
  [
    'a founder does not bootstrap its cluster twice',
    { record: founding, peers: peers(running()) },
    'replace',
  ],
  [
    'another cluster does not stop it',
    { record: founding, peers: peers(running({ clusterId: OTHER_CLUSTER })) },
    'create',
  ],
  [
    'a former member at another address is replaced',
    { peers: peers(running({ members: [member(0, { peerUrls: ['http://old:2380'] })] })) },
    'replace',
  ],
  [
    'a member that has left waits for pods with data',
    { disk: data({ hasLeft: true }), peers: peers(HOLDING, EMPTY) },
    'wait WaitingForMembers',
  ],
  [
    'older data needs no wait if all other volumes are empty',
    { record: record({ generation: 2 }), disk: data(), waitedMs: 0 },
    'refuse NobodyToJoin',
  ],
])('%s', (_, more, expected) => {
  expect(decided(more)).toBe(expected);
});

test('a pod that cannot join describes each peer', () => {
  const states = peers(ETCD, SILENT, EMPTY, HOLDING, running({ generation: 2 }));
  expect(decide(situation({ record: record(), peers: states }))).toHaveProperty(
    'reason',
    expect.stringContaining(
      'reachable: peer-0 runs etcd, peer-1 is unreachable (ECONNREFUSED), peer-2 has an empty volume, peer-3 has data and is about to start, peer-4 is in cluster c1, generation 2.',
    ),
  );
});

test.each([true, false])('starting empty needs backup.startEmpty: %s', (checksBackups) => {
  const decision = decide(situation({ record: record(), checksBackups }));
  expect(JSON.stringify(decision).includes('set backup.startEmpty')).toBe(checksBackups);
});
