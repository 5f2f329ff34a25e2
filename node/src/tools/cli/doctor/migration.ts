// What `binnacle doctor` reports about a migration from etcd.
import { printable } from '../../../foundation/base/index.ts';
import type { Flags } from '../../terminal/flags.ts';
import { callMigration } from '../migrate/call.ts';
import { migrationState, migrationSummary, type MigrationStatus } from '../migrate/state.ts';
import type { Finding, Observation } from '../../status/index.ts';

/** Undefined if the cluster has the current version and no member is set to keep an older one. */
export async function observeMigration(
  flags: Flags,
  { endpoints }: Observation,
): Promise<MigrationStatus | undefined> {
  const reachable = endpoints.flatMap(({ endpoint, status }) => (status ? endpoint : []));
  const status = await callMigration(flags, 'status', reachable).catch(() => undefined);
  if (status === undefined || status.members.some((one) => one.keepsClusterVersion)) return status;
  return ['finalized', 'undecided'].includes(migrationState(status)) ? undefined : status;
}

export function migrationLine(status: MigrationStatus | undefined): string {
  return status === undefined ? '' : `Cluster version: ${printable(migrationSummary(status))}.\n`;
}

/** For the JSON output. */
export function migrationNotes(
  status: MigrationStatus | undefined,
): (Finding & { migration: string })[] {
  if (status === undefined) return [];
  const what = `the cluster version is ${migrationSummary(status)}`;
  return [
    { severity: 'note', what, advice: 'no action needed', migration: migrationState(status) },
  ];
}
