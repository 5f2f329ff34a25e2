// `binnacle doctor`: diagnoses a cluster and suggests fixes. It is read-only.
import { readFileSync } from 'node:fs';
import { printableLines } from '../../foundation/base/index.ts';
import { boolFlag, textFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import { JSON_OUT, formatOf } from '../terminal/output.ts';
import { ownMember } from './kubeadm/defaults.ts';
import { CLIENT_GLOBALS, endpointsOf, tlsOf, withClient } from './ctl/session.ts';
import { localCluster } from '../../operations/cluster-access/local-cluster.ts';
import { readClientState } from '../../store/server-flags/client-state.ts';
import type { StatusCondition } from '../../operations/kubernetes/index.ts';
import { workingDirectory } from '../../foundation/platform/process/invocation.ts';
import { TLS_DIR_VARIABLE } from './ctl/pod-access.ts';
import {
  clientFindings,
  clientStatuses,
  clusterState,
  diagnose,
  memberNotes,
  podFindings,
  promotionNotes,
  report,
  responds,
  standbyNotes,
  stateNote,
  type Additions,
  type Finding,
  type Observation,
} from '../status/index.ts';
import { migrationLine, migrationNotes, observeMigration } from './doctor/migration.ts';
import { observe, type Connection } from '../status/observe.ts';
import { podStartFinding } from './doctor/pod-start.ts';
import { observeOwnReconciler } from '../status/reconciler.ts';
import { soleCommand } from '../terminal/program.ts';

export const BACKUP_STATUS_FILE = textFlag(
  'backup-status-file',
  '/etc/binnacle/backup/status.json',
  'Path to the status file written by the backup job. Ignored if it does not exist.',
);

const FLAGS: readonly FlagSpec[] = [
  boolFlag(
    'skip-hash',
    "Skip the comparison of the members' data, which reads each member's whole database.",
  ),
  BACKUP_STATUS_FILE,
  { ...textFlag('additions-file', '', 'Set by the kubectl plugin.'), isHidden: true },
  JSON_OUT,
];

export const DOCTOR = soleCommand({
  name: 'doctor',
  summary: 'Diagnose problems in a cluster and suggest fixes',
  description:
    'The command is read-only. It exits with status 1 if it finds a warning or a critical problem.',
  examples: [
    'binnacle doctor',
    'binnacle doctor --endpoints https://10.0.0.1:2379 --cacert ca.crt -w json',
  ],
  flags: FLAGS,
  globals: CLIENT_GLOBALS,
  run: (_, flags) => examine(flags),
});

/** What `doctor` and the console report on. */
export async function observeCluster(flags: Flags, withHash: boolean): Promise<Observation> {
  const tls = tlsOf(flags);
  const cluster: Connection = {
    endpoints: await endpointsOf(flags),
    tls,
    node: ownMember(flags),
    isOwnPod: !flags.isGiven('endpoints') && process.env[TLS_DIR_VARIABLE] !== undefined,
    hasOwnCertificate: !flags.isGiven('cert') && (tls?.cert ?? tls?.certFile) !== undefined,
    withClient: (work, endpoints) => withClient(flags, work, endpoints),
  };
  return observe(cluster, { withHash, backupStatusFile: flags.text('backup-status-file') });
}

/** @returns in `ready`, notes on the declared clients and the reconciler */
export async function findingsOf(flags: Flags, seen: Observation, added: readonly Finding[] = []) {
  const waiting = await podStartFinding(process.env);
  const reconciler = flags.isGiven('endpoints') ? undefined : await observeOwnReconciler();
  const declared = await declaredFindings(flags, seen, reconciler?.conditions ?? []);
  const reported = [...promotionNotes(seen), ...declared, ...(reconciler?.findings ?? [])];
  const ready = reported.filter(({ severity }) => severity === 'note');
  // A pod that waits for its operator has no open client port, so it is not also unreachable.
  const isExplained = waiting?.effect === 'waiting' && !seen.endpoints.some(responds);
  const findings = [
    ...(waiting === undefined ? [] : [waiting]),
    ...(isExplained ? podFindings(seen) : diagnose(seen)),
    ...reported.filter((one) => !ready.includes(one)),
    ...added,
  ];
  return { findings, ready, state: clusterState(seen, findings) };
}

async function examine(flags: Flags): Promise<void> {
  const format = flags.bool('json') ? 'json' : formatOf(flags);
  const added = additionsOf(flags);
  const observed = await observeCluster(flags, !flags.bool('skip-hash'));
  const seen = { ...observed, reportedProblems: added.podProblems };
  const migration = await observeMigration(flags, seen);
  const { findings, ready, state } = await findingsOf(flags, seen, added.findings);
  if (format === 'json') {
    const all = [
      ...findings,
      ...ready,
      ...memberNotes(seen),
      ...standbyNotes(seen),
      ...migrationNotes(migration),
      stateNote(state),
    ];
    process.stdout.write(printableLines(`${JSON.stringify(all, undefined, 2)}\n`));
  } else {
    process.stdout.write(migrationLine(migration) + report(seen, state, findings, ready));
  }
  if (!state.isHealthy) process.exitCode = 1;
}

function additionsOf(flags: Flags): Additions {
  const file = flags.text('additions-file');
  if (file === '') return { podProblems: [], findings: [] };
  return JSON.parse(readFileSync(file, 'utf8')) as Additions; // only the plugin writes it
}

/** Known only for the pod's own cluster, or the local one. */
async function declaredFindings(
  flags: Flags,
  { endpoints, nowMs }: Observation,
  conditions: readonly StatusCondition[],
): Promise<Finding[]> {
  const local = await localCluster(workingDirectory());
  const isLocal = endpoints.some(({ endpoint }) => local?.endpoints.includes(endpoint));
  const directory = isLocal
    ? local?.stateDir
    : !flags.isGiven('endpoints') && process.env[TLS_DIR_VARIABLE];
  const clients = directory ? clientStatuses(readClientState(directory), nowMs) : [];
  const edits = isLocal
    ? await (await import('./local-commands.ts')).localFindings(workingDirectory())
    : [];
  return [...edits, ...clientFindings(clients, conditions)];
}
