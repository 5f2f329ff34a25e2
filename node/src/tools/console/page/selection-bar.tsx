// Bulk actions: export, delete and import.
import { useContext } from 'preact/hooks';
import type { DeletePreview, Entry } from '../messages.ts';
import { checked, problemOf, request } from './calls.ts';
import { ChangeDialog, usePreview } from './change.tsx';
import { Dialog, Names, showDialog } from './dialog.tsx';
import { ProblemBox } from './freshness.tsx';
import { ImportDialog } from './import-dialog.tsx';
import { Area } from './queries.ts';
import { countText, counted } from './text.ts';

interface BarProps {
  readonly entries: readonly Entry[];
  readonly onClear: () => void;
  readonly onNew: () => void;
}

export function SelectionBar({ entries, onClear, onNew }: BarProps) {
  const { isWritable } = useContext(Area);
  const remove = (): void => showDialog(<DeleteDialog entries={entries} onDone={onClear} />);
  if (entries.length > 0)
    return (
      <div class="bar selection">
        <span>{countText(entries.length)} selected</span>
        <button onClick={() => void exportKeys(entries).catch(exportFailed)}>Export</button>
        {isWritable && <button onClick={remove}>Delete …</button>}
        <button onClick={onClear}>Clear</button>
      </div>
    );
  if (!isWritable) return null;
  return (
    <div class="bar selection">
      <button onClick={onNew}>New key</button>
      <button onClick={chooseImport}>Import …</button>
    </div>
  );
}

/** Downloads into a Blob, which the browser can spill to disk. */
async function exportKeys(entries: readonly Entry[]): Promise<void> {
  const blob = await (await request('export', {}, { body: JSON.stringify(entries) })).blob();
  const last = (await blob.slice(-2_000).text()).trimEnd().split('\n').at(-1)!;
  if (last.startsWith('{"problem"')) checked(last);
  const href = URL.createObjectURL(blob);
  Object.assign(document.createElement('a'), { href, download: 'keys.ndjson' }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

const exportFailed = (error: unknown): void =>
  showDialog(
    <Dialog title="The export failed">
      <p>No file was saved.</p>
      <ProblemBox problem={problemOf(error)} />
    </Dialog>,
  );

function chooseImport(): void {
  const accept = '.ndjson,.json,.jsonl,.txt';
  const input = Object.assign(document.createElement('input'), { type: 'file', accept });
  input.onchange = () => input.files?.[0] && showDialog(<ImportDialog file={input.files[0]} />);
  input.click();
}

interface DeleteProps {
  readonly entries: readonly Entry[];
  /** Keys that were written later are kept. By default, it is the revision of the preview. */
  readonly revision?: number;
  readonly onDone?: () => void;
}

export function DeleteDialog({ entries, revision, ...props }: DeleteProps) {
  const body = JSON.stringify(entries);
  const { report, ...preview } = usePreview<DeletePreview>('delete-preview', { body });
  return (
    <ChangeDialog
      {...props}
      title="Delete?"
      name="delete"
      action="Delete"
      verb="deleted"
      isDangerous
      preview={preview}
      request={{ parameters: { revision: revision ?? report?.revision }, body }}
    >
      {report && <p>{counted(report.count, 'key')} will be deleted.</p>}
      {report && <Names {...report} />}
    </ChangeDialog>
  );
}
