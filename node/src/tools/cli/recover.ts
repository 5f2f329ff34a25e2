// `binnacle recover`: shows which surviving disk is newest and what would be lost, and prompts
// before recovery/quorum turns that disk into a single-member cluster.
import { formatId, sizeText } from '../../foundation/base/index.ts';
import { keepOnlyMember } from '../../operations/cluster-access/local-cluster.ts';
import { commandLineFor } from '../../foundation/platform/index.ts';
import { KubernetesApi } from '../../operations/kubernetes/index.ts';
import {
  planAdoption,
  planForDisks,
  planOwnRecovery,
  recoverDisks,
  recoverPods,
  surveyDisks,
  surveyPods,
  titleOf,
  type PodContext,
  type PodPlan,
  type PodSurvey,
  type RecoveryPlan,
} from '../../operations/recovery/index.ts';
import type { DiskSurvey } from '../../store/integrity/index.ts';
import { UsageError } from '../terminal/errors.ts';
import { boolFlag, listFlag, textFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import { drawTable } from '../terminal/table.ts';
import { readKeyFile } from '../../operations/backup/encryption.ts';
import { progressAtDestination } from '../../operations/recovery/quorum/older-data.ts';
import { rejectFlags } from '../terminal/arguments.ts';
import { archiveSource } from './backup/archive-flags.ts';
import { openWatched } from './backup/watched-destination.ts';
import { podContext } from './recover/pod-context.ts';
import { tool } from '../../operations/recovery/offline/world.ts';
import { promptLine } from '../terminal/password.ts';
import { soleCommand } from '../terminal/program.ts';
import { KEY_FILE } from '../terminal/point-flags.ts';

const FLAGS: readonly FlagSpec[] = [
  listFlag('data-dirs', '', 'Comma-separated data directories of the surviving members.'),
  boolFlag('survey', 'Show the state of each disk without changing anything.'),
  boolFlag('force', 'Recover even if the surviving members could form a quorum.'),
  boolFlag(
    'adopt',
    'In a pod, turn volumes copied from another namespace or release into an independent cluster.',
  ),
  textFlag(
    'from',
    '',
    "The cluster's backup location. If it has a later state than the disks, its users are kept and its revision is passed.",
  ),
  KEY_FILE,
  textFlag('yes', '', 'Skip the confirmation prompt. The value must be the cluster ID.'),
];

export const RECOVER = soleCommand({
  name: 'recover',
  parameters: '[data-dir…]',
  summary: 'Recover from permanent quorum loss using the newest surviving disk',
  examples: [
    {
      caption: 'Compare the surviving disks',
      line: 'binnacle recover --survey /var/lib/m1 /var/lib/m2',
    },
    { caption: 'Recover from the newest one', line: 'binnacle recover /var/lib/m1 /var/lib/m2' },
  ],
  description:
    'Reads the data directories of stopped members (in a member pod, it queries the other pods instead), shows which one is newest and what would be lost, and prompts before changing anything. If a quorum of members can still be started, start them instead, which loses no data.',
  flags: FLAGS,
  run: (args, flags) => recover([...flags.list('data-dirs'), ...args], flags),
});

async function recover(dataDirs: readonly string[], flags: Flags): Promise<void> {
  const place = podContext(process.env);
  if (dataDirs.length === 0 && place !== undefined) {
    rejectFlags(flags, ['from', KEY_FILE.name], "in a member's pod, which cannot read backups");
    await recoverInPod(place, flags);
    return;
  }
  if (flags.bool('adopt'))
    throw new UsageError("--adopt works only in a member's pod, and takes no data directory");
  if (dataDirs.length === 0)
    throw new UsageError('specify the surviving data directories: binnacle recover DIR [DIR…]');
  const utility = tool();
  const disks = await surveyDisks(utility, dataDirs);
  process.stdout.write(surveyTable(disks));
  if (flags.bool('survey')) return;
  const plan = await planForDisks(disks, flags.bool('force'));
  const moves = plan.renames.map(({ from, to }) => `${from}: moved to ${to}`);
  const known = await progressInBackups(disks, flags);
  if (known?.accounts) moves.push(`users and passwords: the newest at ${flags.text('from')}`);
  else if (flags.text('from') !== '')
    moves.push(`users and passwords: those of the disk; ${flags.text('from')} shows no later ones`);
  process.stdout.write(planText(plan, moves));
  if (!(await isConfirmed(plan, flags.text('yes')))) return refused();
  await recoverDisks(utility, plan, known);
  process.stdout.write(
    (await keepOnlyMember(plan.survivor.dataDir)) ? localNextText() : nextText(plan),
  );
}

async function progressInBackups(disks: readonly DiskSurvey[], flags: Flags) {
  const url = flags.text('from');
  if (url === '') return undefined;
  const [keyFile, ...others] = flags.all(KEY_FILE.name);
  const key = keyFile === undefined ? undefined : await readKeyFile(keyFile, ...others);
  using destination = await openWatched(url);
  return await progressAtDestination(archiveSource(destination, key), disks);
}

/**
 * In a member pod, queries the other pods and records the recovery request in the cluster state
 * ConfigMap.
 */
async function recoverInPod(place: PodContext, flags: Flags): Promise<void> {
  using api = KubernetesApi.forJob();
  const survey = await surveyPods(api, place);
  process.stdout.write(surveyTable(survey.disks));
  for (const other of survey.others) process.stdout.write(`${other}\n`);
  if (flags.bool('survey')) return;
  const adopts = flags.bool('adopt');
  const planFor = (seen: PodSurvey): PodPlan =>
    adopts ? planAdoption(seen) : planOwnRecovery(seen, flags.bool('force'));
  const plan = planFor(survey);
  process.stdout.write(adopts ? adoptionText(plan) : planText(plan, plan.others.map(joinStep)));
  if (!(await isConfirmed(plan, flags.text('yes')))) return refused();
  await recoverPods(api, place, plan, planFor);
  process.stdout.write(
    `\nRecovery requested. ${plan.survivor.dataDir} restarts within 30 seconds, then the other members join it. To check progress, run: binnacle doctor\n`,
  );
}

const joinStep = ({ dataDir }: DiskSurvey): string =>
  `${dataDir}: renames its data (kept as old-… on its volume) and rejoins the cluster`;

function adoptionText({ survivor, others, losses }: PodPlan): string {
  return [
    '',
    `The data was copied from ${survivor.copiedFrom}, which is neither contacted nor changed.`,
    ...losses.map((loss) => `The copy may lack ${loss}.`),
    '',
    'Planned actions:',
    `  - ${survivor.dataDir}: has the newest data, and starts a new cluster from it, with a new cluster ID`,
    ...others.map((disk) => `  - ${joinStep(disk)}`),
    '',
    '',
  ].join('\n');
}

function refused(): void {
  process.stdout.write('Nothing was changed.\n');
  process.exitCode = 1;
}

function surveyTable(disks: readonly DiskSurvey[]): string {
  const headers = [
    'data dir',
    'member',
    'last term',
    'last index',
    'committed',
    'revision',
    'size',
  ];
  const rows = disks.map((disk) => [
    disk.dataDir,
    titleOf(disk),
    String(disk.lastTerm),
    String(disk.lastIndex),
    String(disk.commitIndex),
    String(disk.revision),
    sizeText(disk.sizeBytes),
  ]);
  return drawTable(headers, rows);
}

function planText(
  { survivor, losses, unsureEntries }: RecoveryPlan,
  moves: readonly string[],
): string {
  const lines = [
    '',
    `Newest: ${titleOf(survivor)} in ${survivor.dataDir}. Cluster ${formatId(survivor.clusterId)} would be recovered from this member.`,
    '',
    losses.length === 0 ? 'No acknowledged writes would be lost.' : 'What would be lost:',
    ...losses.map((loss) => `  - ${loss}`),
    ...(unsureEntries > 0
      ? [
          `Its last ${unsureEntries} log entries are kept, although they may not have been acknowledged.`,
        ]
      : []),
    '',
    'Planned actions:',
    `  - ${survivor.dataDir}: becomes the only member; all other members are removed from the cluster`,
    ...moves.map((move) => `  - ${move}`),
    '  - the revision is raised, so watches restart; leases cannot be renewed, and expire',
    '',
  ];
  return lines.join('\n');
}

async function isConfirmed({ survivor }: RecoveryPlan, given: string): Promise<boolean> {
  const wanted = formatId(survivor.clusterId);
  if (given !== '') {
    if (given === wanted) return true;
    throw new UsageError(`--yes is ${given}, but the cluster ID is ${wanted}`);
  }
  const typed = await promptLine(`Type the cluster ID (${wanted}) to continue: `);
  if (typed !== undefined) return typed === wanted;
  throw new UsageError(
    `cannot prompt for confirmation without a terminal: add --yes ${wanted} to continue`,
  );
}

const localNextText = (): string =>
  `\nDone. Start the cluster with \`${commandLineFor('up')}\`, which adds the other members again. Then take a backup.\n`;

function nextText({ survivor }: RecoveryPlan): string {
  return [
    '',
    `Done. Start ${titleOf(survivor)} with its usual flags. Then, for each of the other members:`,
    '  binnacle ctl member add NAME --learner --peer-urls URL',
    '  rename its old data directory, which may hold writes that the survivor lacks',
    '  start it with an empty data directory and --initial-cluster-state existing',
    '  binnacle ctl member promote ID',
    'Take a backup as soon as the cluster is serving.',
    '',
  ].join('\n');
}
