// `binnacle status` on a control plane node: the members, the archive and the last backup.
import { nodeBackup } from '../../backup/control-plane/settings.ts';
import { openClient, statusFile, surveyMembers, type ClusterAccess } from '../../backup/index.ts';
import { formatId, printableLines, sizeText } from '../../base/index.ts';
import { archiveSummary } from '../../client/archive-summary.ts';
import type { Client } from '../../client/index.ts';
import { accessOf, CLUSTER_FLAGS } from '../backup/settings.ts';
import type { Program } from '../../command-line/commands.ts';
import { boolFlag } from '../../command-line/flags.ts';
import { jsonText } from '../../command-line/output.ts';
import { drawTable } from '../../command-line/table.ts';

const CALL = { timeoutMs: 3_000 };

export const NODE_STATUS: Program = {
  name: 'binnacle',
  summary: "Show the control plane's members.",
  flags: CLUSTER_FLAGS,
  environmentPrefix: 'ETCDCTL_',
  usageExitCode: 2,
  commands: [
    {
      name: 'status',
      summary: "Show the control plane's members, the archive and the last backup",
      description: 'Exits with status 1 if a member is unreachable or has no leader.',
      examples: ['binnacle status', 'binnacle status --json'],
      flags: [boolFlag('json', 'Print the status as JSON.')],
      run: async (_, flags) => printStatus(await accessOf(flags, undefined), flags.bool('json')),
    },
  ],
};

async function printStatus(access: ClusterAccess, asJson: boolean): Promise<void> {
  const client = openClient(access);
  const { members, archive } = await observe(client).finally(() => client.close());
  const backup = await backupText();
  if (members.some(({ role }) => role === 'unreachable' || role === 'no leader'))
    process.exitCode = 1;
  if (asJson) {
    process.stdout.write(
      `${jsonText({ endpoints: access.endpoints, members, archive, backup })}\n`,
    );
    return;
  }
  const rows = members.map(({ name, role, revision, dbSize, clientUrl }) => [
    name,
    role,
    String(revision ?? ''),
    dbSize === null ? '' : sizeText(dbSize),
    clientUrl ?? '',
  ]);
  const lines = [
    ...new Set(members.flatMap(({ errors }) => errors.map((error) => `! ${error}`))),
    `archive: ${archive}`,
    ...(backup === undefined ? [] : [`backup: ${backup}`]),
  ];
  process.stdout.write(drawTable(['member', 'role', 'revision', 'db size', 'client URL'], rows));
  process.stdout.write(printableLines(`${lines.join('\n')}\n`));
}

async function observe(client: Client) {
  const reachable = await surveyMembers(client);
  const listed = await client.cluster.list({ ...CALL, serializable: true });
  const members = listed.members.map(({ id, name, clientUrls, peerUrls }) => {
    const { role, status } = reachable.find((one) => one.id === id) ?? {};
    return {
      name: name || formatId(id),
      id: formatId(id),
      role: status?.leader === 0n ? 'no leader' : (role ?? 'unreachable'),
      clientUrl: clientUrls[0] ?? null,
      peerUrl: peerUrls[0] ?? null,
      revision: status?.header.revision ?? null,
      dbSize: status?.dbSize ?? null,
      errors: status?.errors ?? [],
    };
  });
  const endpoint = reachable.find(({ role }) => role === 'leader')?.endpoint;
  const archive =
    endpoint === undefined
      ? 'unknown, because there is no leader'
      : await client.archive.status({ ...CALL, endpoint }).then(
          (status) => (status === undefined ? 'off' : archiveSummary(status)),
          () => 'unknown, because the leader does not report it',
        );
  return { members: members.sort((a, b) => a.name.localeCompare(b.name)), archive };
}

/** Undefined where the backup pod's files are not visible, as in the etcd pod. */
async function backupText(): Promise<string | undefined> {
  const settings = nodeBackup();
  if (settings === undefined) return undefined;
  const { lastVerifiedAt, lastError } = (await statusFile(settings.statusFile).read()) ?? {};
  const last = lastVerifiedAt
    ? `the last verified one is from ${lastVerifiedAt}`
    : 'none verified yet';
  return `${last} (${settings.destination})${lastError ? `; the last run failed: ${lastError}` : ''}`;
}
