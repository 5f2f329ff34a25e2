// `binnacle ctl`: etcdctl's commands, with the same names and output.
import './ctl/grpc-trace.ts';
import type { Program } from '../terminal/commands.ts';
import { AUTH_COMMANDS } from './ctl/auth.ts';
import { CHECK_COMMANDS } from './ctl/check.ts';
import { DOWNGRADE_COMMANDS } from './ctl/downgrade.ts';
import { ELECT_COMMAND } from './ctl/elect.ts';
import { ENDPOINT_COMMANDS } from './ctl/endpoint.ts';
import { KV_COMMANDS } from './ctl/kv.ts';
import { LEASE_COMMANDS } from './ctl/lease.ts';
import { LOCK_COMMAND } from './ctl/lock.ts';
import { MAINTENANCE_COMMANDS } from './ctl/maintenance.ts';
import { MEMBER_COMMANDS } from './ctl/member.ts';
import { MIRROR_COMMAND } from './ctl/mirror.ts';
import { ROLE_COMMANDS } from './ctl/role.ts';
import { CLIENT_GLOBALS } from './ctl/session.ts';
import { TXN_COMMAND } from './ctl/txn.ts';
import { USER_COMMANDS } from './ctl/user.ts';
import { versionCommand } from './ctl/version.ts';
import { WATCH_COMMAND, WATCH_VARIABLES } from './ctl/watch.ts';

export const CTL: Program = {
  name: 'binnacle ctl',
  summary: 'An etcdctl-compatible command-line client for Binnacle and etcd.',
  ...CLIENT_GLOBALS,
  formerVariables: ['ETCDCTL_API', ...Object.values(WATCH_VARIABLES)],
  commands: [
    ...KV_COMMANDS,
    TXN_COMMAND,
    WATCH_COMMAND,
    ...LEASE_COMMANDS,
    ...MEMBER_COMMANDS,
    ...ENDPOINT_COMMANDS,
    ...MAINTENANCE_COMMANDS,
    ...DOWNGRADE_COMMANDS,
    LOCK_COMMAND,
    ELECT_COMMAND,
    ...AUTH_COMMANDS,
    ...USER_COMMANDS,
    ...ROLE_COMMANDS,
    ...CHECK_COMMANDS,
    MIRROR_COMMAND,
    versionCommand('etcdctl', 'binnacle ctl'),
  ],
};
