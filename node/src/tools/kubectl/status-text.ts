// Formats the status of a cluster on Kubernetes.
import { sizeText } from '../../foundation/base/humanize.ts';
import {
  causeLines,
  noticeLines,
  isInProgress,
  needsAttention,
  placementRisks,
} from '../../operations/kubernetes/index.ts';
import { paint } from '../terminal/paint.ts';
import { ageText } from '../../foundation/base/index.ts';
import { stateLines } from '../status/index.ts';
import { alignedLines } from '../terminal/table.ts';
import { SECONDARY_STATUS_FILE, STATUS_FILE } from '../../foundation/wire/backup-status-files.ts';
import { MEMBERS_CHANGED, type ReconcilerState } from './reconciler-state.ts';
import { roleLines } from './role.ts';
import {
  DAMAGED,
  type BackupRecord,
  type Line,
  type MemberRow,
  type StatusModel,
} from './status-model.ts';

const NOTHING = '–';
const DAY_MS = 86_400_000;

const HEADERS = [
  'MEMBER',
  'STATE',
  'ROLE',
  'REVISION',
  'DB SIZE',
  'RESTARTS',
  'NODE',
  'ZONE',
  'VERSION',
];
/** Numeric columns are right-aligned. */
const RIGHT = [3, 4, 5];

export function statusLines(model: StatusModel, now: Date, color: boolean): string[] {
  const ready = model.members.filter(({ state }) => state === 'ready').length;
  const summary = model.desired === 0 ? 'stopped' : `${ready} of ${model.desired} members ready`;
  const [titles, ...rows] = alignedLines([HEADERS, ...model.members.map(cellsOf)], '   ', RIGHT);
  return [
    `${paint(model.name, 'bold', color)}  ${summary} · ${model.image}`,
    ...stateLines(model.state, color).map((line) => `  ${line}`),
    '',
    paint(`  ${titles}`, 'dim', color),
    ...rows.map((row, i) => painted(`  ${row}`, model.members[i]!, color)),
    '',
    ...upkeepLines(model, now).map(
      ([text, style]) => `  ${style === undefined ? text : paint(text, style, color)}`,
    ),
  ];
}

function cellsOf({
  name,
  state,
  role,
  revision,
  dbSize,
  restarts,
  node,
  zone,
  version,
}: MemberRow): string[] {
  return [
    name,
    state,
    role ?? NOTHING,
    revision === undefined ? NOTHING : revision.toLocaleString('en-US'),
    dbSize === undefined ? NOTHING : sizeText(dbSize),
    `${restarts}`,
    node === '' ? NOTHING : node,
    zone === '' ? NOTHING : zone,
    version ?? NOTHING,
  ];
}

function painted(line: string, { state, role }: MemberRow, color: boolean): string {
  if (state !== 'ready')
    return paint(line, state === 'starting' || state === 'terminating' ? 'yellow' : 'red', color);
  return role === 'leader' ? line.replace('leader', paint('leader', 'green', color)) : line;
}

function upkeepLines(model: StatusModel, now: Date): Line[] {
  const { reconciler, secondary, archive, alarms, members, leftovers, clients = [] } = model;
  const lines: Line[] = [];
  for (const { what, advice } of alarms.filter((one) => one.what !== model.state.cause)) {
    lines.push([`! ${what}`, 'red']);
    if (advice !== '') lines.push([`  → ${advice}`]);
  }
  for (const { what, advice } of placementRisks(members.filter(({ role }) => role !== 'learner')))
    lines.push([`! ${what}`, 'yellow'], [`  → ${advice}`]);
  lines.push(...roleLines(model), tlsLine(model, now));
  if (reconciler !== undefined) lines.push(...reconcilerLines(reconciler, members));
  for (const { state, summary } of clients)
    lines.push([`client      ${summary}`, state === 'ready' ? undefined : 'red']);
  lines.push(...backupLines(model, now));
  if (secondary !== undefined && !isPaused(model))
    lines.push(...backupResultLines(secondary.status, now, 'secondary'));
  if (archive !== undefined)
    lines.push([`archive     ${archive.summary}`, archive.isHealthy ? undefined : 'red']);
  if (leftovers !== undefined)
    lines.push(
      [`volumes     unused since scaling down: ${leftovers.claims.join(', ')}`],
      [`            to delete them: ${leftovers.command}`],
    );
  return lines;
}

function reconcilerLines(
  { status, stale }: ReconcilerState,
  members: readonly MemberRow[],
): Line[] {
  if (stale !== undefined) return [[`config      unknown: ${stale}`, 'red']];
  const open = (status?.conditions ?? []).filter(({ reason }) => reason !== 'UpToDate');
  const isApplied = !open.some((one) => isInProgress(one) || one.reason === 'Failed');
  const details = [
    ...causeLines(open).map(([line, one]): Line => [
      `            ${line}`,
      needsAttention(one) ? 'red' : 'yellow',
    ]),
    ...(status?.conditions ?? [])
      .flatMap(noticeLines)
      .map((line): Line => [`            ${line}`, 'yellow']),
  ];
  // Kubernetes keeps a pod Ready for a while after its member has stopped responding.
  if (isApplied && members.some(({ state }) => state === 'unreachable'))
    return [[`config      unknown: ${MEMBERS_CHANGED}`, 'red'], ...details];
  return [[`config      ${isApplied ? 'applied' : 'not applied yet'}`], ...details];
}

function tlsLine(model: StatusModel, now: Date): Line {
  const { policy, certificateNotAfter: notAfter, configured } = model;
  if (policy === undefined) return ['TLS         waiting for the reconciler', 'yellow'];
  if (policy === DAMAGED) return ['TLS         unknown: policy.json is damaged', 'red'];
  if (policy.accept === 'plain') return ['TLS         none'];
  const mode =
    policy.accept === 'both' ? 'changing: both TLS and plaintext are accepted' : policy.accept;
  if (notAfter === undefined) return [`TLS         ${mode} · cannot read the certificates`];
  const days = Math.floor((notAfter.getTime() - now.getTime()) / DAY_MS);
  const date = notAfter.toISOString().slice(0, 10);
  const until = `certificates expire ${date} (${days} days)${renewalText(configured?.issuer)}`;
  return [`TLS         ${mode} · ${until}`, days < 7 ? 'red' : undefined];
}

function renewalText(issuer: string | undefined): string {
  if (issuer === undefined) return '';
  return issuer === 'provided' ? '; renew their Secrets before then' : ', renewed automatically';
}

const isPaused = ({ role, steppedDown }: StatusModel): boolean =>
  role?.role === 'standby' || steppedDown !== undefined;

function backupLines(model: StatusModel, now: Date): Line[] {
  const { backup, configured } = model;
  if (configured?.hasBackups !== false && isPaused(model))
    return [['backup      paused until the cluster is promoted']];
  if (configured?.hasBackups !== false) return backupResultLines(backup, now);
  // Earlier or manual backups can still be restored.
  const results = backup === undefined ? [] : backupResultLines(backup, now);
  return [['backup      disabled; set backup.enabled to schedule backups'], ...results];
}

function backupResultLines(
  backup: BackupRecord,
  now: Date,
  which: 'backup' | 'secondary' = 'backup',
): Line[] {
  const label = which.padEnd(11);
  const file = which === 'backup' ? STATUS_FILE : SECONDARY_STATUS_FILE;
  if (backup === undefined) return [[`${label} no result recorded yet`]];
  if (backup === DAMAGED)
    return [[`${label} unknown: ${file} is damaged; the next backup replaces it`, 'red']];
  const { lastVerified = null, lastVerifiedAt = null, verifiedBackups = 0 } = backup;
  const { lastError = '', lastWarning = '', destination = 'the destination' } = backup;
  const lines: Line[] = [];
  if (lastVerified === null || lastVerifiedAt === null) {
    lines.push([`${label} none verified yet`, 'yellow']);
  } else {
    const facts = [
      lastVerified.name,
      `${ageText(now.getTime() - Date.parse(lastVerifiedAt))} ago`,
      `revision ${lastVerified.revision.toLocaleString('en-US')}`,
      keysText(lastVerified.keys),
      sizeText(lastVerified.bytes),
    ];
    lines.push([`${label} verified: ${facts.join(', ')} · ${verifiedBackups} in ${destination}`]);
  }
  if (lastError !== '') lines.push([`            the last run failed: ${lastError}`, 'red']);
  if (lastWarning !== '')
    lines.push([`            warning from the last run: ${lastWarning}`, 'yellow']);
  return lines;
}

const keysText = (keys: number): string =>
  keys === 1 ? '1 key' : `${keys.toLocaleString('en-US')} keys`;
