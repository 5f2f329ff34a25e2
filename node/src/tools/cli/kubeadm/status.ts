// `binnacle status` on a control plane node: the members, the archive and the last backup.
import { openClient } from '../../../operations/cluster-access/index.ts';
import { formatId, printableLines, sizeText } from '../../../foundation/base/index.ts';
import { archiveSummary } from '../../../foundation/client/archive-summary.ts';
import {
  clusterState,
  diagnose,
  findingLines,
  isDoingItsJob,
  roleOf,
  stateLine,
  type Observation,
} from '../../status/index.ts';
import { isMembers, titleOf } from '../../status/names.ts';
import { observe, type Connection } from '../../status/observe.ts';
import { nodeDefaults, ownMember } from './defaults.ts';
import { accessOf } from '../backup/cluster.ts';
import { CLUSTER_FLAGS } from '../backup/flags.ts';
import { boolFlag, type Flags } from '../../terminal/flags.ts';
import { jsonText } from '../../../foundation/wire/json/go-json.ts';
import { soleCommand } from '../../terminal/program.ts';
import { drawTable } from '../../terminal/table.ts';

export const NODE_STATUS = soleCommand({
  name: 'status',
  summary: "Show the control plane's members, the archive and the last backup",
  description: 'Exits with status 1 unless the cluster serves with all of its members.',
  examples: ['binnacle status', 'binnacle status --json'],
  flags: [boolFlag('json', 'Print the status as JSON.')],
  globals: { flags: CLUSTER_FLAGS, environmentPrefix: 'ETCDCTL_', usageExitCode: 2 },
  run: (_, flags) => printStatus(flags),
});

async function printStatus(flags: Flags): Promise<void> {
  const access = await accessOf(flags, undefined);
  const { endpoints } = access;
  const cluster: Connection = {
    endpoints,
    tls: access.tls?.client,
    node: ownMember(flags),
    withClient(work, only = endpoints) {
      const client = openClient({ ...access, endpoints: only });
      return work(client).finally(() => client.close());
    },
  };
  const backupStatusFile = nodeDefaults(flags)['backup-status-file'] ?? '';
  const seen = await observe(cluster, { withHash: false, backupStatusFile });
  const members = membersOf(seen);
  const backup = backupText(seen);
  const archive = !seen.hasQuorum
    ? 'unknown, because there is no leader'
    : seen.archive
      ? archiveSummary(seen.archive)
      : 'off';
  const findings = diagnose(seen).filter(({ severity }) => severity !== 'note');
  const state = clusterState(seen, findings);
  if (!isDoingItsJob(state)) process.exitCode = 1;
  if (flags.bool('json')) {
    process.stdout.write(`${jsonText({ endpoints, state, members, archive, backup, findings })}\n`);
    return;
  }
  const rows = members.map(({ name, role, revision, dbSize, clientUrl, version }) => [
    name,
    role,
    String(revision ?? ''),
    dbSize === null ? '' : sizeText(dbSize),
    clientUrl ?? '',
    version ?? '',
  ]);
  const lines = [
    ...new Set(members.flatMap(({ errors }) => errors.map((error) => `! ${error}`))),
    `archive: ${archive}`,
    ...(backup === undefined ? [] : [`backup: ${backup}`]),
  ];
  process.stdout.write(`${stateLine(state)}\n`);
  process.stdout.write(
    drawTable(['member', 'role', 'revision', 'db size', 'client URL', 'version'], rows),
  );
  process.stdout.write(printableLines(`${lines.join('\n')}\n`));
  for (const line of findings.flatMap(findingLines)) process.stdout.write(`${line}\n`);
}

function membersOf({ members, endpoints }: Observation) {
  const rows = members.map((member) => {
    const { status, binnacleVersion } =
      endpoints.find((one) => one.status && isMembers(one, member)) ?? {};
    return {
      name: titleOf(member),
      id: formatId(member.id),
      role: status ? roleOf(status) : 'unreachable',
      clientUrl: member.clientUrls[0] ?? null,
      peerUrl: member.peerUrls[0] ?? null,
      revision: status?.header.revision ?? null,
      dbSize: status?.dbSize ?? null,
      version: binnacleVersion ?? (status ? `etcd ${status.version}` : null),
      errors: status?.errors ?? [],
    };
  });
  return rows.sort((a, b) => a.name.localeCompare(b.name));
}

function backupText({ node, backup }: Observation): string | undefined {
  if (node === undefined) return undefined;
  const { lastVerifiedMs, lastError } = backup ?? {};
  const last = lastVerifiedMs
    ? `the last verified one is from ${new Date(lastVerifiedMs).toISOString()}`
    : 'none verified yet';
  return `${last} (${node.destination})${lastError ? `; the last run failed: ${lastError}` : ''}`;
}
