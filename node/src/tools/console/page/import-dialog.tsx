// The import dialog: a preview, followed by the import.
import { useState } from 'preact/hooks';
import type { ImportLine, ImportedKey } from '../messages.ts';
import { ChangeDialog, usePreview } from './change.tsx';
import { Names } from './dialog.tsx';
import { ProblemBox } from './freshness.tsx';
import { countText, counted } from './text.ts';

const REMARKS: Readonly<Record<ImportedKey['outcome'], string>> = {
  new: 'new',
  replaced: 'replaced',
  kept: 'kept',
  leased: 'new, with its lease',
  expired: 'lease expired',
};

export function ImportDialog({ file }: { file: File }) {
  const { report, ...preview } = usePreview<ImportLine>('import-preview', { body: file });
  const [keepsExpired, setKeepsExpired] = useState(false);
  const { added = 0, replaced = 0, same = 0, leased = 0, expired = 0, keys = [] } = report ?? {};
  const summary = `${countText(added)} new, ${countText(replaced)} replaced, ${countText(same)} unchanged.`;
  return (
    <ChangeDialog
      title={`Import ${file.name}?`}
      name="import"
      action="Import"
      verb="written"
      preview={preview}
      request={report && { parameters: { revision: report.revision, keepsExpired }, body: file }}
    >
      <p>{preview.isReady && report === undefined ? 'The file is empty.' : summary}</p>
      <LeaseQuestion {...{ leased, expired }} action="Import" onChange={setKeepsExpired} />
      <Names
        keys={keys.map(({ key }) => key)}
        remarks={keys.map(({ outcome }) => REMARKS[outcome])}
        count={added + replaced + expired}
      />
    </ChangeDialog>
  );
}

interface QuestionProps {
  /** The numbers of new keys whose lease still exists, and no longer does. */
  readonly leased: number;
  readonly expired: number;
  readonly action: string;
  readonly onChange: (dropsLease: boolean) => void;
}

export function LeaseQuestion({ leased, expired, action, onChange }: QuestionProps) {
  const message = `${counted(expired, 'key')} will be skipped: the lease no longer exists.`;
  return (
    <>
      {leased > 0 && (
        <p>{counted(leased, 'key')} will be attached to the original lease, and expire with it.</p>
      )}
      {expired > 0 && (
        <ProblemBox problem={{ kind: 'changed', message }}>
          <label class="option">
            <input type="checkbox" onChange={(event) => onChange(event.currentTarget.checked)} />{' '}
            {action} without a lease instead. Such keys never expire, so a lock among them stays
            held.
          </label>
        </ProblemBox>
      )}
    </>
  );
}
