// Bulk actions: export, delete and import.
import type { DeleteLine, DeletePreview, Entry } from '../messages.ts';
import { CallError, call, consoleGone, lines, request } from './calls.ts';
import { confirmDialog, nameItem } from './dialog.ts';
import { button, fill, make } from './dom.ts';
import { confirmImport } from './import-dialog.ts';
import { problemBox } from './problem-box.ts';
import type { Selection } from './selection.ts';
import { countText, counted } from './text.ts';

export interface BarOptions {
  readonly selection: Selection;
  readonly isWritable: boolean;
  readonly onNew: () => void;
  /** Called after keys were deleted or imported. */
  readonly onChanged: () => void;
}

export class SelectionBar {
  readonly element = make('div', { className: 'bar selection' });
  readonly #options: BarOptions;

  constructor(options: BarOptions) {
    this.#options = options;
    this.update();
  }

  update(): void {
    const { selection, isWritable, onNew } = this.#options;
    const { length } = selection.entries;
    if (length > 0)
      fill(
        this.element,
        make('span', {}, `${countText(length)} selected`),
        button('Export', () => void this.#export().catch(exportFailed)),
        isWritable && button('Delete …', () => this.confirmDelete(selection.entries)),
        button('Clear', () => selection.clear()),
      );
    else if (isWritable)
      fill(
        this.element,
        button('New key', onNew),
        button('Import …', () => this.#import()),
      );
    else fill(this.element);
  }

  /** Downloads into a Blob, which the browser can spill to disk. */
  async #export(): Promise<void> {
    const body = JSON.stringify(this.#options.selection.entries);
    const response = await request('export', {}, { body });
    const blob = await response.blob();
    const end = await blob.slice(-2_000).text();
    const last = end.trimEnd().split('\n').at(-1) ?? '';
    if (last.startsWith('{"problem"')) {
      const { problem } = JSON.parse(last) as { problem: CallError['problem'] };
      throw new CallError(problem);
    }
    const href = URL.createObjectURL(blob);
    make('a', { href, download: 'keys.ndjson' }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  }

  confirmDelete(entries: readonly Entry[]): void {
    const body = JSON.stringify(entries);
    const list = make('ul', { className: 'names' });
    const summary = make('p', {}, 'Counting …');
    const preview = call<DeletePreview>('delete-preview', {}, { body });
    preview
      .then(({ keys, count }) => {
        summary.textContent = `${counted(count, 'key')} will be deleted.`;
        list.append(...keys.map((key) => nameItem(key)));
        if (count > keys.length)
          list.append(make('li', {}, `and ${countText(count - keys.length)} more`));
      })
      .catch((error: unknown) => summary.replaceChildren(problemBox(error)));
    confirmDialog({
      title: 'Delete?',
      contents: [summary, list],
      action: 'Delete',
      isDangerous: true,
      run: async (report, signal) => {
        const { revision, count: total } = await preview;
        let kept = 0;
        for await (const line of lines<DeleteLine>('delete', { revision }, { body, signal })) {
          kept += line.changed.length;
          report(`${countText(line.deleted)} of ${countText(total)} deleted`);
        }
        this.#options.selection.clear();
        this.#options.onChanged();
        if (kept > 0)
          throw new CallError({
            kind: 'changed',
            message: `${counted(kept, 'key')} not deleted: changed by another client after the preview.`,
          });
      },
    });
  }

  #import(): void {
    const input = make('input', { type: 'file', accept: '.ndjson,.json,.jsonl,.txt' });
    input.onchange = () => {
      const [file] = input.files ?? [];
      if (file !== undefined) confirmImport(file, this.#options.onChanged);
    };
    input.click();
  }
}

function exportFailed(error: unknown): void {
  confirmDialog({
    title: 'The export failed',
    contents: [make('p', {}, 'No file was saved.')],
    action: 'Export',
    prepare: () => Promise.reject(error instanceof CallError ? error : consoleGone()),
    run: () => Promise.resolve(),
  });
}
