// `binnacle migrate`: shows whether a cluster can still return to etcd, and ends that state.
import { majorMinor, formatId, printable } from '../../foundation/base/index.ts';
import type { MigrationResponse } from '../../foundation/wire/gen/migration.ts';
import type { Program } from '../terminal/commands.ts';
import type { Flags } from '../terminal/flags.ts';
import { formatOf } from '../terminal/output.ts';
import { jsonText } from '../../foundation/wire/json/go-json.ts';
import { drawTable } from '../terminal/table.ts';
import { CLIENT_GLOBALS, endpointsOf } from './ctl/session.ts';
import { callMigration } from './migrate/call.ts';
import { migrationState, migrationSummary } from './migrate/state.ts';

export const MIGRATE: Program = {
  name: 'binnacle migrate',
  summary:
    'Members that run with --keep-cluster-version keep the cluster version of the etcd that they replaced, so that it can start on their data again.',
  ...CLIENT_GLOBALS,
  commands: [
    {
      name: 'status',
      summary: 'Show the cluster version, and whether a rollback to etcd is possible',
      examples: ['binnacle migrate status', 'binnacle migrate status -w json'],
      run: (_, flags) => run('status', flags),
    },
    {
      name: 'finalize',
      summary: 'Raise the cluster version, after which the replaced etcd no longer starts',
      description:
        'Run it once, against any member. All members must be reachable, and none may run an older etcd. With authentication enabled, it requires root.',
      examples: ['binnacle migrate finalize'],
      run: (_, flags) => run('finalize', flags),
    },
  ],
};

async function run(method: 'status' | 'finalize', flags: Flags) {
  const format = formatOf(flags);
  const status = await callMigration(flags, method, await endpointsOf(flags));
  if (status === undefined) {
    throw new Error(
      'no endpoint supports `binnacle migrate`: they run etcd or an older Binnacle. Set --endpoints to a member that has been migrated',
    );
  }
  if (format === 'json') process.stdout.write(`${jsonText(jsonOf(status))}\n`);
  else {
    process.stdout.write(`Cluster version: ${printable(migrationSummary(status))}\n`);
    if (method === 'status') process.stdout.write(memberTable(status));
  }
}

function jsonOf(status: MigrationResponse) {
  return {
    state: migrationState(status),
    clusterVersion: majorMinor(status.clusterVersion),
    members: status.members.map((member) => ({ ...member, id: formatId(member.id) })),
  };
}

function memberTable({ members }: MigrationResponse): string {
  const rows = members.map(({ id, name, version, keepsClusterVersion, peerUrls }) =>
    version === ''
      ? [formatId(id), name, 'unreachable', '', peerUrls.join(',')]
      : [formatId(id), name, version, String(keepsClusterVersion), peerUrls.join(',')],
  );
  return drawTable(['id', 'name', 'server version', 'keeps cluster version', 'peer addrs'], rows);
}
