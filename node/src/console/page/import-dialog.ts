// The import dialog: a preview, followed by the import.
import type { ImportLine, ImportedKey } from '../messages.ts';
import { CallError, lines } from './calls.ts';
import { confirmDialog, nameItem } from './dialog.ts';
import { fill, make } from './dom.ts';
import { countText, counted } from './text.ts';

const REMARKS: Readonly<Record<ImportedKey['outcome'], string>> = {
  new: 'new',
  replaced: 'replaced',
  kept: 'kept',
  leased: 'new, with its lease',
  expired: 'lease expired',
};

/** @param onChanged called when keys may have been written */
export function confirmImport(file: File, onChanged: () => void): void {
  const list = make('ul', { className: 'names' });
  const summary = make('p', {}, 'Reading the file …');
  const leases = make('div', {});
  const keepsExpired = make('input', { type: 'checkbox' });
  let seen: ImportLine | undefined;

  const preview = async (signal: AbortSignal): Promise<void> => {
    try {
      for await (const line of lines<ImportLine>('import-preview', {}, { body: file, signal })) {
        seen = line;
        list.append(...line.keys.map(({ key, outcome }) => nameItem(key, REMARKS[outcome])));
        summary.textContent = importText(line);
      }
    } catch (error) {
      summary.textContent = 'Nothing was imported.';
      list.remove();
      throw error;
    }
    if (seen === undefined) summary.textContent = 'The file is empty.';
    else fill(leases, ...leaseNotes(seen, keepsExpired));
  };

  const run = async (report: (text: string) => void, signal: AbortSignal): Promise<void> => {
    if (seen === undefined) return;
    const asked = { revision: seen.revision, keepsExpired: keepsExpired.checked };
    const expectedExpired = seen.expired;
    keepsExpired.disabled = true;
    let done: ImportLine | undefined;
    let kept = 0;
    try {
      for await (done of lines<ImportLine>('import', asked, { body: file, signal })) {
        kept += done.changed.length;
        report(importText(done));
      }
    } catch (error) {
      const written = counted((done?.added ?? 0) + (done?.replaced ?? 0), 'key');
      summary.textContent = `The import stopped after ${written}. It is safe to import the file again.`;
      throw error;
    } finally {
      onChanged();
    }
    const lateExpired = asked.keepsExpired ? 0 : (done?.expired ?? 0) - expectedExpired;
    const skipped = [
      kept > 0 && `${counted(kept, 'key')} that another client wrote after the preview`,
      lateExpired > 0 && `${counted(lateExpired, 'key')} whose lease expired after the preview`,
    ].filter((text) => text !== false);
    if (skipped.length > 0)
      throw new CallError({ kind: 'changed', message: `Skipped ${skipped.join(', and ')}.` });
  };

  confirmDialog({
    title: `Import ${file.name}?`,
    contents: [summary, leases, list],
    action: 'Import',
    prepare: preview,
    run,
  });
}

function leaseNotes({ leased, expired }: ImportLine, keepsExpired: HTMLElement): HTMLElement[] {
  const notes: HTMLElement[] = [];
  if (leased > 0)
    notes.push(
      make(
        'p',
        {},
        `${counted(leased, 'key')} will be attached to the original lease, and expire with it.`,
      ),
    );
  if (expired > 0)
    notes.push(
      make(
        'div',
        { className: 'problem quorum' },
        make(
          'strong',
          {},
          `${counted(expired, 'key')} will be skipped: the lease no longer exists.`,
        ),
        make(
          'label',
          { className: 'option' },
          keepsExpired,
          ' Import without a lease instead. Such keys never expire, so a lock among them stays held.',
        ),
      ),
    );
  return notes;
}

const importText = ({ added, replaced, same }: ImportLine): string =>
  `${countText(added)} new, ${countText(replaced)} replaced, ${countText(same)} unchanged.`;
