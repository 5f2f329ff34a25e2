// Metrics that report through labels: the member's ID, versions, peers and feature gates.
import type { Registry } from 'prom-client';
import { alarmName } from '../../api/index.ts';
import { majorMinor, formatId } from '../../../foundation/base/index.ts';
import { BINNACLE_VERSION, ETCD_VERSION, type FeatureGates } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';
import { registerCounterVec, registerGaugeVec, type Labels } from '../../telemetry/index.ts';

/** `read` returns the label sets that currently apply. Each is exported with the value 1. */
type MemberFact = readonly [name: string, help: string, labelNames: string[], read: () => Labels[]];

/** etcd's names for the feature gates that have an effect. */
const GATES: Readonly<Record<keyof FeatureGates, string>> = {
  compactHashCheck: 'CompactHashCheck',
  initialCorruptCheck: 'InitialCorruptCheck',
  leaseCheckpoint: 'LeaseCheckpoint',
  leaseCheckpointPersist: 'LeaseCheckpointPersist',
  stopGrpcServiceOnDefrag: 'StopGRPCServiceOnDefrag',
};

export function registerMemberFacts(registry: Registry, member: Member): void {
  for (const [name, help, labelNames, read] of [...versions(member), ...cluster(member)]) {
    registerGaugeVec(registry, name, help, labelNames, () => read().map((labels) => [labels, 1]));
  }
  registerFeatureGates(registry, member.config.featureGates);
  registerFailedPromotions(registry, member);
}

function versions({ membership }: Member): MemberFact[] {
  return [
    [
      'etcd_server_version',
      'Always 1. The label is the etcd version that this member implements.',
      ['server_version'],
      () => [{ server_version: ETCD_VERSION }],
    ],
    [
      'binnacle_version',
      'Which version of Binnacle is running.',
      ['version'],
      () => [{ version: BINNACLE_VERSION }],
    ],
    [
      'etcd_cluster_version',
      'Always 1. The label is the version that the cluster has agreed on.',
      ['cluster_version'],
      () => {
        const version = membership.clusterVersion;
        if (version === undefined) return [];
        return [{ cluster_version: majorMinor(version) }];
      },
    ],
  ];
}

function cluster({ localId, membership, state }: Member): MemberFact[] {
  const local = formatId(localId);
  return [
    [
      'etcd_server_id',
      'Always 1. The label is the ID of this member, in hexadecimal.',
      ['server_id'],
      () => [{ server_id: local }],
    ],
    [
      'etcd_network_known_peers',
      '1 for each member in the local member list.',
      ['Local', 'Remote'],
      () => membership.list().map(({ id }) => ({ Local: local, Remote: formatId(id) })),
    ],
    [
      'etcd_debugging_server_alarms',
      '1 for each active alarm, by member and alarm type.',
      ['server_id', 'alarm_type'],
      () =>
        state.alarms.list().map(({ memberId, alarm }) => ({
          server_id: formatId(memberId),
          alarm_type: alarmName(alarm),
        })),
    ],
  ];
}

function registerFeatureGates(registry: Registry, gates: FeatureGates): void {
  const names = Object.keys(gates) as (keyof FeatureGates)[]; // Object.keys loses the key type
  registerGaugeVec(
    registry,
    'etcd_server_feature_enabled',
    '1 if the feature gate is on, otherwise 0.',
    ['name', 'stage'],
    () => names.map((gate) => [{ name: GATES[gate], stage: 'ALPHA' }, Number(gates[gate])]),
  );
}

function registerFailedPromotions(registry: Registry, { reconfiguration }: Member): void {
  registerCounterVec(
    registry,
    'etcd_server_learner_promote_failures',
    'Learner promotions that this member rejected as leader, by reason.',
    ['Reason'],
    () => [...reconfiguration.failedPromotions].map(([Reason, count]) => [{ Reason }, count]),
  );
}
