// Formats the plan of a restore by prefix.
import {
  keysToWrite,
  type KeyDifference,
  type WritePolicy,
} from '../../../operations/recovery/index.ts';
import { bytesFromLatin1 } from '../../../foundation/base/index.ts';
import { displayed } from '../backup/archive-flags.ts';
import { countText, pointRows, tableText, type PlanOf, type Row } from './point-text.ts';

const MAX_KEYS_PER_KIND = 50;

const LEASE_OUTCOMES: Readonly<Record<WritePolicy['expiredLeases'], string>> = {
  regrant: 'it is granted again, and expires after its TTL unless it is renewed',
  skip: 'they are left out',
  detach: 'they are restored without a lease',
};

const LEASE_CHOICE =
  'choose --expired-leases=skip (leave them out), regrant (grant it again) or detach (restore them without a lease)';

/** @param isComplete lists every key */
export function prefixPlanText(
  plan: PlanOf<'prefix'>,
  isComplete: boolean,
  undoFlags: string,
): string {
  const { target, difference, needsChoice, needsLeaseChoice, safety } = plan;
  const { selection, policy } = target;
  const toWrite = new Set(keysToWrite(difference.keys, policy));
  const byChange = Object.groupBy(difference.keys, ({ change }) => change);
  const { deleted = [], modified = [], created = [] } = byChange;
  const expired = difference.keys.filter(({ hasExpiredLease }) => hasExpiredLease).length;
  const rows: (Row | false)[] = [
    ...pointRows(plan),
    ...selection.prefixes.map((prefix): Row => ['prefix', displayed(prefix)]),
    ...selection.namespaces.map((name): Row => ['namespace', name]),
    [
      'since then',
      `${countText(deleted.length, 'key')} deleted, ${modified.length} modified, ${created.length} created, ${difference.unchanged} unchanged`,
    ],
    difference.liveLocks > 0 && [
      'locks',
      `not restored, because their sessions still exist: ${countText(difference.liveLocks, 'key')} of locks or elections`,
    ],
    expired > 0 && [
      'leases',
      `the lease of ${countText(expired, 'key')} no longer exists: ${needsLeaseChoice ? LEASE_CHOICE : LEASE_OUTCOMES[policy.expiredLeases]}`,
    ],
    needsChoice
      ? [
          'conflicts',
          'choose --on-conflict=keep (restore only deleted keys), overwrite (also revert modified keys) or exact (also delete created keys)',
        ]
      : ['lost', lostText([...modified, ...created].filter((key) => toWrite.has(key)).length)],
    safety !== undefined && [
      'safety',
      `the current state is first backed up to ${safety}${target.undoneKeys ? '' : `; restore ${undoFlags} brings these values back`}`,
    ],
  ];
  const actionOf = (key: KeyDifference): string => {
    if (key.change === 'deleted') return toWrite.has(key) ? 'restore' : 'skip';
    if (needsChoice) return 'CONFLICT';
    return !toWrite.has(key) ? 'keep' : key.change === 'created' ? 'delete' : 'overwrite';
  };
  const lists = [deleted, modified, created].map((keys) => listOf(keys, actionOf, isComplete));
  const table = tableText(
    `Restore selected keys into the running cluster ${target.access.name}`,
    rows.filter((row) => row !== false),
  );
  return difference.keys.length === 0 ? table : `${table}${lists.join('')}\n`;
}

function lostText(count: number): string {
  return count === 0 ? 'nothing' : `the current value of ${countText(count, 'key')}`;
}

function listOf(
  keys: readonly KeyDifference[],
  actionOf: (key: KeyDifference) => string,
  isComplete: boolean,
): string {
  const sorted = keys.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  const shown = isComplete ? sorted : sorted.slice(0, MAX_KEYS_PER_KIND);
  const lines = shown.map((one) => {
    const key = displayed(bytesFromLatin1(one.key));
    return `  ${actionOf(one).padEnd(12)}${one.change.padEnd(10)}${key}\n`;
  });
  const more = keys.length - shown.length;
  return lines.join('') + (more > 0 ? `  … and ${more} more; --plan lists all\n` : '');
}
