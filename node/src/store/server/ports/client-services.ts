// The gRPC services of a member.
import {
  authService,
  clusterService,
  electionService,
  kvService,
  leaseService,
  lockService,
  maintenanceService,
  watchService,
  type HealthStatus,
  type Registration,
} from '../../api/index.ts';
import type { Passwords } from '../../../foundation/platform/index.ts';
import type { ClientLimits, Usage } from '../../accounting/index.ts';
import type { LeaseForwarder } from '../peer-api/lease-forwarder.ts';
import type { Failover } from './failover.ts';
import type { Member } from '../member/member.ts';
import { ETCD_VERSION } from '../../server-flags/index.ts';

export interface ServiceDeps {
  readonly member: Member;
  readonly leases: LeaseForwarder;
  readonly failover?: Failover;
  readonly health: HealthStatus;
  readonly usage?: Pick<Usage, 'renewed'>;
  readonly passwords: Pick<Passwords, 'hash' | 'matches'>;
  readonly limits?: Pick<ClientLimits, 'admitWatcher'>;
}

export function clientServices(deps: ServiceDeps): Registration[][] {
  const { member, leases, health, passwords, usage, limits } = deps;
  const { access, logger, config } = member;
  const { clock, random } = member.world;
  const onLeaderLost = (lost: () => void): (() => void) => member.leaderWatch.onLeaderLost(lost);
  return [
    authService(member, { passwords, random, logger }),
    clusterService(member),
    kvService(member),
    maintenanceService(member, ETCD_VERSION, logger, health),
    watchService(member, {
      hub: member.hub,
      clock,
      random,
      logger,
      progressNotifyIntervalMs: config.watchProgressNotifyIntervalMs,
      onLeaderLost,
      onUnavailable: deps.failover?.onUnavailable,
      onStopped: (end) => member.leaderWatch.onStopped(end),
      authorizeRange: (call, key, rangeEnd) =>
        access.isEnabled ? access.requireRange(call, 'read', key, rangeEnd) : undefined,
      admitWatcher: (call, user, options, open) =>
        limits?.admitWatcher(call, user, options, open) ?? open(),
    }),
    leaseService(member, {
      timekeeper: member.timekeeper,
      random,
      onLeaderLost,
      onUnavailable: deps.failover?.onUnavailable,
      renewLease: (id) => {
        usage?.renewed(id);
        return leases.renew(id);
      },
      leaseTimeToLive: (id, withKeys, call) => leases.timeToLive(id, withKeys, call),
    }),
    lockService(member, { hub: member.hub, random }),
    electionService(member, { hub: member.hub, random }),
  ];
}
