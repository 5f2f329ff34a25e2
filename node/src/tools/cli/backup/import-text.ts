// Adds up the reports of an import, and formats its plan and its result.
import { bytesFromEscaped } from '../../../foundation/base/escaped-bytes.ts';
import type { ImportLine, ImportedKey } from '../../key-import/index.ts';
import { countText, tableText, type Row } from '../restore/point-text.ts';
import { displayed } from './archive-flags.ts';

const MAX_KEYS_PER_KIND = 20;

const REMARKS: Readonly<Record<ImportedKey['outcome'], string>> = {
  replaced: 'differs',
  kept: 'differs',
  expired: 'no lease',
  leased: 'new, leased',
  new: 'new',
};

export const CONFLICT_CHOICE =
  'choose --on-conflict=keep (leave them unchanged) or overwrite (replace their values)';

export interface Policy {
  /** Undefined if the user has not chosen. */
  readonly onConflict: 'keep' | 'overwrite' | undefined;
  readonly expiredLeases: 'skip' | 'detach';
}

/** The totals of one pass over the file, and the first keys of each kind. */
export class Tally {
  readonly totals = {
    read: 0,
    added: 0,
    replaced: 0,
    kept: 0,
    same: 0,
    leased: 0,
    expired: 0,
    changed: 0,
  };
  readonly named: ImportedKey[] = [];
  readonly namedChanged: string[] = [];
  revision = 0;

  get written(): number {
    return this.totals.added + this.totals.replaced;
  }

  add({ revision, keys, changed, ...totals }: ImportLine): void {
    Object.assign(this.totals, totals);
    this.totals.changed += changed.length;
    this.revision = revision;
    this.named.push(...keys);
    this.namedChanged.push(...changed.slice(0, MAX_KEYS_PER_KIND - this.namedChanged.length));
  }
}

export function planText(plan: Tally, policy: Policy, file: string, cluster: string): string {
  const { read, added, replaced, kept, same, leased, expired } = plan.totals;
  const isDetaching = policy.expiredLeases === 'detach';
  const rows: (Row | false)[] = [
    ['file', `${file}, ${countText(read, 'key')}`],
    ['keys', `${added} new, ${replaced} replaced, ${same + kept} unchanged`],
    leased > 0 && [
      'leases',
      `${countText(leased, 'key')} will be attached to the original lease, and expire with it`,
    ],
    expired > 0 && [
      'no lease',
      isDetaching
        ? `${countText(expired, 'key')} will be imported without a lease, and never expire`
        : `${countText(expired, 'key')} will be skipped: the lease no longer exists. --expired-leases=detach imports such keys without a lease, so a lock among them stays held`,
    ],
    replaced + kept > 0 && ['conflicts', conflictText(replaced + kept, policy)],
  ];
  const table = tableText(
    `Import keys into the running cluster ${cluster}`,
    rows.filter((row) => row !== false),
  );
  return read === same ? table : `${table}${listText(plan, policy)}\n`;
}

function conflictText(count: number, { onConflict }: Policy): string {
  const conflict = `the cluster has another value for ${countText(count, 'key')}`;
  if (onConflict === undefined) return `${conflict}: ${CONFLICT_CHOICE}`;
  return `${conflict}, which will be ${onConflict === 'keep' ? 'kept' : 'lost'}`;
}

function listText({ named, totals }: Tally, policy: Policy): string {
  const actions: Record<ImportedKey['outcome'], string> = {
    replaced: policy.onConflict === undefined ? 'CONFLICT' : 'overwrite',
    kept: 'keep',
    expired: policy.expiredLeases,
    leased: 'add',
    new: 'add',
  };
  const lines = Object.keys(actions).flatMap((kind) =>
    named
      .filter(({ outcome }) => outcome === kind)
      .slice(0, MAX_KEYS_PER_KIND)
      .map(
        ({ key, outcome }) =>
          `  ${actions[outcome].padEnd(12)}${REMARKS[outcome].padEnd(13)}${keyLabel(key)}\n`,
      ),
  );
  const more = totals.read - totals.same - lines.length;
  return lines.join('') + (more > 0 ? `  … and ${more} more\n` : '');
}

export function resultText({ totals, written, namedChanged }: Tally, policy: Policy): string {
  const { added, replaced, kept, same, expired, changed } = totals;
  const lines = [
    `Imported ${countText(written, 'key')}: ${added} new, ${replaced} replaced, ${same + kept} unchanged`,
  ];
  if (expired > 0 && policy.expiredLeases === 'skip')
    lines.push(`Skipped ${countText(expired, 'key')} whose lease no longer exists`);
  if (changed > 0)
    lines.push(`Skipped ${countText(changed, 'key')} that another client wrote after the plan:`);
  lines.push(...namedChanged.map((key) => `  ${keyLabel(key)}`));
  if (changed > namedChanged.length) lines.push(`  … and ${changed - namedChanged.length} more`);
  return `${lines.join('\n')}\n`;
}

const keyLabel = (key: string): string => displayed(bytesFromEscaped(key));
