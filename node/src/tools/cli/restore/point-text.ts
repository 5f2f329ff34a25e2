// The rows of a plan that describe the restore point.
import { heldBy, ownerText, timeText, type Manifest } from '../../../operations/backup/index.ts';
import type {
  AuthSummary,
  Plan,
  PointAndState,
  RestorePoint,
  RestoredState,
} from '../../../operations/recovery/index.ts';
import { ageText, printable } from '../../../foundation/base/index.ts';

export type Row = readonly [label: string, text: string];

export interface PlanSubject extends PointAndState {
  readonly currentAuth?: AuthSummary | undefined;
  readonly now: Date;
}

export type PlanOf<Kind> = Extract<Plan, { kind: Kind }> & PlanSubject;

const LABEL_WIDTH = 12;
const MAX_NAMES = 20;
const ORIGINS = {
  record: 'those that the cluster last had',
  running: 'the current ones',
  destination: 'the newest at the destination',
};
const AUTH_OFF: Row = [
  'warning',
  'this restore turns authentication off: every client that can connect has full access until you run "binnacle ctl auth enable"',
];

export function tableText(title: string, rows: readonly Row[]): string {
  return `${printable(title)}\n\n${rowsText(rows)}\n`;
}

export function rowsText(rows: readonly Row[]): string {
  return rows.map(([label, text]) => `  ${label.padEnd(LABEL_WIDTH)}${printable(text)}\n`).join('');
}

export function countText(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

export function pointName(
  { backup, title, log, revision }: RestorePoint,
  state?: RestoredState,
): string {
  if (log === undefined) return title ?? backup.name;
  return `revision ${state?.revision ?? revision} of timeline ${log.timeline.id}`;
}

export function selectionFlags({ backup, log, isUndoOfKeys }: RestorePoint): string[] {
  if (isUndoOfKeys) return ['--undo', `--name=${backup.name}`];
  if (log === undefined) return [`--name=${backup.name}`];
  const { timeline, end, isTimeAmbiguous } = log;
  const revision = isTimeAmbiguous ? end.revision : log.revision;
  const at = revision === undefined ? `--time=${timeText(end.timeMs)}` : `--revision=${revision}`;
  return [`--timeline=${timeline.id}`, at];
}

export function pointRows({ point, state, now }: PlanSubject): Row[] {
  const { backup, log } = point;
  const warnings = point.warnings.map((text): Row => ['warning', text]);
  if (point.title !== undefined) return [['source', point.title], ...warnings];
  const select: Row = ['select', selectionFlags(point).join(' ')];
  const backupRow: Row = ['backup', backupText(backup, now)];
  if (log === undefined) return [backupRow, select, ...warnings];
  const isByTime = log.revision === undefined;
  const timeMs = isByTime ? log.end.timeMs : state?.timeMs;
  const when =
    timeMs === undefined ? '' : `${timeText(timeMs)} (${ageText(now.getTime() - timeMs)} ago), `;
  return [['point', `${when}${pointName(point, state)}`], backupRow, select, ...warnings];
}

export function stateRows({ point, state, auth = state?.auth, currentAuth }: PlanSubject): Row[] {
  if (state === undefined) {
    const { revision, keys } = heldBy(point.backup);
    return point.log === undefined
      ? [['holds', `revision ${revision}, ${keys} keys`], ...authRows(auth, currentAuth)]
      : [];
  }
  const { revision, keys, leases, clearedAlarms } = state;
  return [
    ['holds', `revision ${revision}, ${countText(keys, 'key')}, ${countText(leases, 'lease')}`],
    ...authRows(auth, currentAuth),
    ...clearedAlarms.map((name): Row => [
      'alarm',
      `${name} was active at that point; it is cleared`,
    ]),
  ];
}

/** What is lost, as far as the destination alone shows it. */
export function notArchivedText({ point, state }: PlanSubject): string {
  if (point.log === undefined) return `all changes after revision ${heldBy(point.backup).revision}`;
  const { revision } = state ?? point;
  const { end } = point.log.timeline;
  const unarchived = `any writes after ${timeText(end.timeMs)}, where the timeline ends`;
  if (end.revision <= revision) return unarchived;
  return `${countText(end.revision - revision, 'archived revision')}, and ${unarchived}`;
}

function authRows(then: AuthSummary | undefined, now: AuthSummary | undefined): Row[] {
  if (then === undefined) return [];
  const isKept = then.source !== undefined && then.source !== 'point';
  const whose = isKept ? ORIGINS[then.source] : 'those of that point';
  if (then.isManaged === true) {
    const access =
      now === undefined ? 'have no access until their next check' : 'keep their current access';
    return [
      [
        'auth',
        `authentication is enabled; declared clients ${access}, and other users are ${whose}`,
      ],
      ['users', namesText(then.users, now?.users)],
    ];
  }
  if (then.isKeptEnabled === true) {
    return [
      [
        'auth',
        `authentication stays enabled, although it was disabled at that point. The login of this restore keeps working; other users and roles are ${whose}`,
      ],
      ['users', namesText(then.users, now?.users)],
      ['roles', namesText(then.roles, now?.roles)],
    ];
  }
  if (
    then.users.length + then.roles.length + (now?.users.length ?? 0) + (now?.roles.length ?? 0) ===
    0
  )
    return now === undefined ? [['auth', 'authentication is disabled']] : [];
  const status = `authentication is ${then.isEnabled ? 'enabled' : 'disabled'}`;
  if (then.source === 'running' && now?.isEnabled === then.isEnabled)
    return [['auth', `${status}; users, passwords and roles stay as they are now`]];
  const change = now !== undefined && now.isEnabled !== then.isEnabled ? ', unlike now' : '';
  return [
    ['auth', `${status}${change}; passwords and permissions are ${whose}`],
    ['users', namesText(then.users, now?.users)],
    ['roles', namesText(then.roles, now?.roles)],
    ...(now?.isEnabled === true && !then.isEnabled ? [AUTH_OFF] : []),
  ];
}

function namesText(then: readonly string[], now: readonly string[] = then): string {
  const without = (names: readonly string[], others: readonly string[]): string[] => {
    const excluded = new Set(others);
    return names.filter((name) => !excluded.has(name));
  };
  const recreated = without(then, now);
  const deleted = without(now, then);
  return [
    listText(then) || 'none',
    ...(recreated.length > 0 ? [`recreated: ${listText(recreated)}`] : []),
    ...(deleted.length > 0 ? [`deleted: ${listText(deleted)}`] : []),
  ].join('; ');
}

function listText(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return names.slice(0, MAX_NAMES).join(', ') + more;
}

function backupText({ name, savedAt, cluster, member, verified }: Manifest, now: Date): string {
  const age = ageText(now.getTime() - Date.parse(savedAt));
  const state = verified === null ? 'NOT verified' : 'verified';
  return `${name}, saved ${age} ago from ${ownerText(cluster)}/${member.name}, ${state}`;
}
