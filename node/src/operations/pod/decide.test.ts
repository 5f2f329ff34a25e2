import { describe, expect, test } from 'vitest';
import { decide } from './decide.ts';
import type { RestoreRequest } from '../kubernetes/index.ts';
import type { Situation } from './situation.ts';
import {
  CLUSTER,
  OTHER_CLUSTER,
  member,
  running,
  EMPTY,
  HOLDING,
  SILENT,
  peers,
  record,
  data,
  situation,
  decided,
  MEMBERS,
} from './testing/situations.ts';

describe('a new StatefulSet', () => {
  test('is bootstrapped by its first pod once all others report empty volumes', () => {
    expect(decided({ waitedMs: 0 })).toBe('create');
  });

  test('waits for unreachable pods, which may have data', () => {
    expect(decided({ peers: peers(EMPTY, SILENT), waitedMs: 0 })).toBe('wait WaitingForPods');
    expect(decided({ peers: peers(EMPTY, SILENT), waitedMs: 1e9 })).toBe('wait WaitingForPods');
  });

  test('is bootstrapped without an unreachable pod that cannot have data', () => {
    const unused = [...peers(EMPTY), { name: 'b-2', state: SILENT, isUnused: true }];
    expect(decided({ peers: unused, waitedMs: 0 })).toBe('wait WaitingForPods');
    expect(decided({ peers: unused, waitedMs: 15_000 })).toBe('create');
  });

  test('is never bootstrapped while etcd runs in another pod', () => {
    const etcd = { kind: 'unreachable', reason: 'status 404', runsEtcd: true } as const;
    expect(decided({ peers: peers(EMPTY, etcd), waitedMs: 1e9 })).toBe('wait WaitingForEtcd');
  });

  test('is not bootstrapped by any other pod', () => {
    expect(decided({ ordinal: 1 })).toBe('wait WaitingForFounder');
  });

  test('is not bootstrapped until the replica count is known', () => {
    expect(decided({ replicas: undefined })).toBe('wait WaitingForStatefulSet');
  });

  test('with one pod is bootstrapped immediately', () => {
    expect(decided({ replicas: 1, peers: [], waitedMs: 0 })).toBe('create');
  });
});

describe('while the first pod bootstraps', () => {
  const bootstrapping = record({ state: 'founding' });

  test('it continues after a crash between writing the cluster state and the log', () => {
    expect(decided({ record: bootstrapping })).toBe('create');
    expect(decided({ record: bootstrapping, disk: { kind: 'partial' } })).toBe('create');
  });

  test('it resumes after a crash between writing the log and completing the bootstrap', () => {
    expect(decided({ record: bootstrapping, disk: data() })).toBe('resume');
  });

  test('all others wait, whatever foreign data their volumes hold', () => {
    expect(decided({ ordinal: 1, record: bootstrapping })).toBe('wait WaitingForFounder');
    expect(decided({ ordinal: 1, record: bootstrapping, disk: { kind: 'partial' } })).toBe(
      'wait WaitingForFounder',
    );
  });
});

describe('while the cluster waits for a restore', () => {
  const placeholder = record({ placeholderGeneration: 1 });

  test('the first pod bootstraps the placeholder, and resumes it or the restored data', () => {
    expect(decided({ record: { ...placeholder, state: 'founding' } })).toBe('create');
    expect(decided({ record: placeholder, disk: data() })).toBe('resume');
    expect(decided({ record: placeholder, disk: data({ generation: 2 }) })).toBe('resume');
  });

  test('no other pod joins, and earlier data stays untouched', () => {
    const waiting = 'wait WaitingForRestore';
    expect(decided({ record: placeholder, ordinal: 1, peers: peers(running()) })).toBe(waiting);
    expect(decided({ record: placeholder, disk: data({ clusterId: OTHER_CLUSTER }) })).toBe(
      waiting,
    );
  });
});

describe('an empty volume in an existing cluster', () => {
  test('never bootstraps a second cluster: the first pod was wiped, the others are up', () => {
    expect(
      decide(situation({ record: record(), peers: peers(running(), running()) })),
    ).toMatchObject({ kind: 'replace', former: [0x10n], setAside: false, generation: 1 });
  });

  test('never bootstraps a second cluster: the first pod was wiped, the others are down', () => {
    expect(decided({ record: record(), peers: peers(SILENT, SILENT) })).toBe(
      'wait WaitingForMembers',
    );
    expect(decided({ record: record(), peers: peers(HOLDING, SILENT) })).toBe(
      'wait WaitingForMembers',
    );
  });

  test('never bootstraps a second cluster: all volumes are empty', () => {
    expect(decided({ record: record() })).toBe('refuse AllVolumesEmpty');
    expect(decided({ record: record(), replicas: 1, peers: [] })).toBe('refuse AllVolumesEmpty');
    expect(decided({ record: record(), ordinal: 2 })).toBe('refuse AllVolumesEmpty');
  });

  test('points to the volumes left by a scale-down before data is abandoned', () => {
    const decision = decide(situation({ record: record(), replicas: 1, peers: [] }));
    expect(decision).toMatchObject({
      reason: expect.stringMatching(/scaled down to 1, scale it back up first: .*\. To restore/),
    });
  });

  test('does not report all volumes as empty until their number is known', () => {
    expect(decided({ record: record(), replicas: undefined, peers: [] })).toBe(
      'wait WaitingForMembers',
    );
  });

  test('never bootstraps a second cluster: the cluster state is missing, but others have data', () => {
    expect(decided({ peers: peers(running(), SILENT) })).toBe('replace');
    expect(decided({ peers: peers(HOLDING, EMPTY) })).toBe('wait WaitingForData');
    expect(decided({ ordinal: 1, peers: peers(HOLDING, EMPTY) })).toBe('wait WaitingForData');
  });

  test('joins if its previous member is gone, as after a crash between removal and addition', () => {
    const others = running({ members: [member(1), member(2)] });
    expect(decide(situation({ record: record(), peers: peers(others, others) }))).toMatchObject({
      kind: 'join',
      former: [],
    });
  });

  test('replaces a learner that was added and never started: a crash between addition and start', () => {
    const added = member(3, { name: '', isLearner: true });
    const others = running({ members: [...MEMBERS, added] });
    expect(
      decide(situation({ record: record(), ordinal: 3, replicas: 4, peers: peers(others) })),
    ).toMatchObject({ kind: 'replace', former: [0x13n] });
  });

  test('recognizes its previous member under either URL scheme', () => {
    const former = member(0, { name: '', peerUrls: ['https://host-0:2380'] });
    const others = running({ members: [former, member(1), member(2)] });
    expect(decide(situation({ record: record(), peers: peers(others) }))).toMatchObject({
      former: [0x10n],
    });
  });

  test('waits while the other members have no quorum', () => {
    const alone = running({ isConfirmed: false });
    expect(decided({ record: record(), peers: peers(alone, SILENT) })).toBe(
      'wait WaitingForQuorum',
    );
  });

  test('does not join through members of another cluster or of abandoned data', () => {
    const foreign = running({ clusterId: OTHER_CLUSTER });
    expect(decided({ record: record(), peers: peers(foreign, SILENT) })).toBe(
      'wait WaitingForMembers',
    );
    const past = running({ generation: 1 });
    expect(decided({ record: record({ generation: 2 }), peers: peers(past, SILENT) })).toBe(
      'wait WaitingForMembers',
    );
  });

  test('does not join when the StatefulSet has shrunk meanwhile', () => {
    expect(decided({ record: record(), ordinal: 3, peers: peers(running()) })).toBe(
      'wait NotWanted',
    );
  });
});

describe('a volume with data', () => {
  test('resumes, whether or not the others respond', () => {
    for (const state of [running(), SILENT, EMPTY, HOLDING, running({ isConfirmed: false })])
      expect(decided({ record: record(), disk: data(), peers: peers(state, state) })).toBe(
        'resume',
      );
  });

  test('resumes without cluster state, even alone', () => {
    expect(decided({ disk: data(), peers: peers(SILENT, EMPTY) })).toBe('resume');
    expect(decided({ disk: data(), replicas: undefined, peers: [] })).toBe('resume');
  });

  test('waits for the cluster state if a member has switched to newer data, which may be rolled back', () => {
    const recovered = running({ generation: 2, isRemoved: true, members: [member(2)] });
    expect(decided({ disk: data(), replicas: undefined, peers: peers(recovered) })).toBe(
      'wait WaitingForRecord',
    );
    expect(decided({ disk: data({ generation: 2 }), peers: peers(running()) })).toBe('resume');
  });

  test('of another cluster is left alone, and nothing is started', () => {
    const foreign = data({ clusterId: OTHER_CLUSTER });
    expect(decided({ record: record(), disk: foreign, peers: peers(running()) })).toBe(
      'refuse ForeignData',
    );
  });

  test('of a removed member is renamed before the pod rejoins', () => {
    const others = running({ isRemoved: true, members: [member(1), member(2)] });
    for (const known of [record(), undefined]) {
      expect(
        decide(situation({ record: known, disk: data(), peers: peers(others) })),
      ).toMatchObject({ kind: 'join', former: [], setAside: true });
    }
  });

  test('is not abandoned because of a member that does not know it yet', () => {
    const behind = running({ isConfirmed: false, members: [member(1), member(2)] });
    expect(decided({ record: record(), disk: data(), peers: peers(behind) })).toBe('resume');
  });

  test('is not abandoned because of another cluster’s response', () => {
    const foreign = running({ clusterId: OTHER_CLUSTER, isRemoved: true });
    expect(decided({ record: record(), disk: data(), peers: peers(foreign) })).toBe('resume');
    expect(decided({ disk: data(), peers: peers(foreign) })).toBe('resume');
  });

  test('of a member that left rejoins, or waits if no member is up', () => {
    const left = data({ hasLeft: true });
    const others = running({ members: [member(1), member(2)] });
    expect(decide(situation({ record: record(), disk: left, peers: peers(others) }))).toMatchObject(
      {
        kind: 'join',
        setAside: true,
      },
    );
    expect(decided({ record: record(), disk: left, peers: peers(SILENT) })).toBe(
      'wait WaitingForMembers',
    );
    expect(decided({ record: record(), disk: left })).toBe('refuse NobodyToJoin');
  });

  test('of an older generation is out of date: the cluster was restored without it', () => {
    const restored = record({ generation: 2, clusterId: OTHER_CLUSTER });
    const others = running({ generation: 2, clusterId: OTHER_CLUSTER, members: [member(1)] });
    expect(
      decide(situation({ record: restored, disk: data(), peers: peers(others) })),
    ).toMatchObject({ kind: 'join', setAside: true, generation: 2, clusterId: OTHER_CLUSTER });
    // Recovery keeps the cluster's id.
    const recovered = running({ generation: 2, members: [member(1)] });
    expect(
      decided({ record: record({ generation: 2 }), disk: data(), peers: peers(recovered) }),
    ).toBe('join');
    expect(decided({ record: restored, disk: data(), peers: peers(SILENT, SILENT) })).toBe(
      'wait WaitingForMembers',
    );
  });

  test('of a newer generation resumes: the restore died before recording it', () => {
    const newer = data({ generation: 2, clusterId: OTHER_CLUSTER });
    expect(decided({ record: record(), disk: newer, peers: peers(SILENT) })).toBe('resume');
  });
});

describe('a pending request', () => {
  const recovery: RestoreRequest = {
    kind: 'recover',
    survivor: 'b-0',
    from: 1,
    clusterId: CLUSTER,
    generation: 2,
  };
  const ordered = (more: Partial<RestoreRequest> = {}) =>
    record({ order: { ...recovery, ...more } });
  const staged = { generation: 2, clusterId: OTHER_CLUSTER };
  const restored = record({ order: { kind: 'restore', ...staged } });
  const unsure = running({ isConfirmed: false });

  test('for recovery restarts the named pod alone, from the surveyed data', () => {
    const disk = data();
    expect(decide(situation({ disk, record: ordered() }))).toEqual({
      kind: 'recover',
      generation: 2,
    });
    const others: Partial<Situation>[] = [
      { disk, ordinal: 1, record: ordered() },
      { disk, record: ordered({ from: 2 }) },
      { disk: data({ clusterId: OTHER_CLUSTER }), record: ordered() },
      { disk: { kind: 'empty' }, record: ordered() },
      { disk, record: restored },
      // It has begun, and is a member like any other.
      { disk: data({ generation: 2 }), record: ordered() },
    ];
    for (const other of others) expect(decide(situation(other)).kind).not.toBe('recover');
  });

  test('can recover from obsolete data when there is no other', () => {
    const lost = { generation: 3, order: { ...recovery, from: 2, generation: 4 } };
    const disk = data({ generation: 2 });
    const givenUp = [{ clusterId: CLUSTER, generation: 2 }];
    expect(decided({ record: record(lost), disk })).toBe('recover');
    expect(decided({ record: record({ ...lost, generation: 1, givenUp }), disk })).toBe('recover');
  });

  test('leaves the other pods and their data unchanged', () => {
    const begun = running({ generation: 2, members: [member(0)], isRemoved: true });
    for (const [known, state] of [
      [ordered(), begun],
      [ordered(), SILENT],
      [restored, SILENT],
    ] as const)
      expect(decided({ ordinal: 1, record: known, disk: data(), peers: peers(state) })).toBe(
        'resume',
      );
    expect(decided({ ordinal: 1, record: ordered(), peers: peers(begun) })).toBe(
      'wait WaitingForMembers',
    );
    expect(decided({ ordinal: 1, record: ordered(), peers: peers(begun, running()) })).toBe(
      'replace',
    );
  });

  test('changes nothing while a quorum runs on the current data', () => {
    for (const known of [ordered({ force: true }), restored]) {
      for (const disk of [data(), data({ staged })]) {
        expect(decided({ record: known, disk, peers: peers(running(), running()) })).toBe('resume');
      }
    }
  });

  test('is executed when the other members have no quorum', () => {
    const alone = peers(unsure, SILENT);
    expect(decided({ record: ordered(), disk: data(), peers: alone })).toBe('recover');
    expect(decided({ record: restored, disk: data({ staged }), peers: alone })).toBe('restore');
  });

  test('gives an unreachable leader time to cancel it', () => {
    const early: Partial<Situation> = { disk: data(), record: ordered(), waitedMs: 14_000 };
    expect(decided({ ...early, peers: peers(SILENT, EMPTY) })).toBe('wait WaitingForObjection');
    expect(decided({ ...early, peers: peers(SILENT, EMPTY), waitedMs: 15_000 })).toBe('recover');
    expect(decided({ ...early, peers: peers(HOLDING, EMPTY) })).toBe('recover');
  });

  test('is not executed once enough members are back to elect a leader, unless it is forced', () => {
    const back: Partial<Situation> = { disk: data(), peers: [{ name: 'b-1', state: unsure }] };
    expect(decided({ ...back, record: ordered() })).toBe('resume');
    expect(decided({ ...back, record: ordered({ force: true }) })).toBe('recover');
    const learner = running({
      isConfirmed: false,
      members: [member(0), member(1, { isLearner: true }), member(2)],
    });
    expect(decided({ ...back, record: ordered(), peers: [{ name: 'b-1', state: learner }] })).toBe(
      'recover',
    );
  });

  test('is not confused with an interrupted restore of the same generation', () => {
    const disk = data({ staged });
    expect(decided({ record: ordered(), disk, peers: peers(SILENT, SILENT) })).toBe('recover');
    const other = record({ order: { kind: 'restore', generation: 2, clusterId: 0xc3n } });
    expect(decided({ record: other, disk, peers: peers(SILENT, SILENT) })).toBe('resume');
  });
});

describe('a completed request', () => {
  const staged = { generation: 2, clusterId: OTHER_CLUSTER };
  const restored = record(staged);

  test('applies to all pods, even if a quorum runs on older data', () => {
    const gone = running({ ...staged, members: [member(1)] });
    const both = peers(running(), gone);
    expect(decided({ record: restored, disk: data({ staged }), peers: both })).toBe('restore');
    expect(decided({ record: restored, disk: data(), peers: both })).toBe('join');
  });

  test('whose data is lost leaves the pods waiting, until they ask for an operator', () => {
    const left: Partial<Situation> = { record: restored, disk: data(), peers: peers(HOLDING) };
    expect(decided({ ...left, waitedMs: 59_000 })).toBe('wait WaitingForMembers');
    expect(decided({ ...left, waitedMs: 60_000 })).toBe('refuse NobodyToJoin');
    expect(decided({ ...left, peers: peers(HOLDING, SILENT) })).toBe('wait WaitingForMembers');
  });
});

test('a canceled request makes its data obsolete, and its members are ignored', () => {
  const takenBack = (clusterId: bigint) => record({ givenUp: [{ generation: 2, clusterId }] });
  const late = data({ generation: 2, clusterId: OTHER_CLUSTER });
  const back = takenBack(OTHER_CLUSTER);
  expect(decide(situation({ record: back, disk: late, peers: peers(running()) }))).toMatchObject({
    kind: 'replace',
    setAside: true,
    generation: 1,
    clusterId: CLUSTER,
  });
  // An unrecorded external restore may have the same generation, but never the same cluster ID.
  const next = data({ generation: 2, clusterId: 0xc3n });
  expect(decided({ record: back, disk: next, peers: peers(running()) })).toBe('resume');
  const alone = running({ generation: 2, isRemoved: true, members: [member(1)] });
  expect(decided({ record: takenBack(CLUSTER), disk: data(), peers: peers(alone) })).toBe('resume');
});

// What holds in every situation.
