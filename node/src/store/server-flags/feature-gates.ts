// Parses --feature-gates. All of etcd's gates are accepted, but only some have an effect.
import { booleanOf } from './flag-reader.ts';
import { ConfigError } from './flag-values.ts';

export type FeatureGates = Readonly<ReturnType<typeof featureGates>>;

const KNOWN_GATES = [
  'AllAlpha',
  'AllBeta',
  'StopGRPCServiceOnDefrag',
  'TxnModeWriteWithSharedBuffer',
  'InitialCorruptCheck',
  'CompactHashCheck',
  'LeaseCheckpoint',
  'LeaseCheckpointPersist',
  'SetMemberLocalAddr',
  'FastLeaseKeepAlive',
  'PriorityRequest',
];

export function featureGates(text: string) {
  const gates = new Map<string, boolean>();
  for (const part of text.split(',').filter((one) => one.trim() !== '')) {
    const [name = '', value = ''] = part.split('=').map((one) => one.trim());
    const isOn = booleanOf(value);
    if (!KNOWN_GATES.includes(name))
      throw new ConfigError(
        `--feature-gates: ${name} is not a known gate; use one of ${KNOWN_GATES.join(', ')}`,
        'feature-gates',
      );
    if (isOn === undefined) {
      throw new ConfigError(
        `--feature-gates: ${name} must be true or false, not ${JSON.stringify(value)}`,
        'feature-gates',
      );
    }
    gates.set(name, isOn);
  }
  const alpha = gates.get('AllAlpha') ?? false;
  const on = (name: string) => gates.get(name) ?? alpha;
  if (on('LeaseCheckpointPersist') && !on('LeaseCheckpoint')) {
    throw new ConfigError(
      '--feature-gates: LeaseCheckpointPersist has no checkpoints to store; add LeaseCheckpoint=true',
    );
  }
  return {
    initialCorruptCheck: on('InitialCorruptCheck'),
    compactHashCheck: on('CompactHashCheck'),
    leaseCheckpoint: on('LeaseCheckpoint'),
    leaseCheckpointPersist: on('LeaseCheckpointPersist'),
    stopGrpcServiceOnDefrag: on('StopGRPCServiceOnDefrag'),
  };
}
