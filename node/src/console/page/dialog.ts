// Confirmation dialogs for irreversible actions.
import type { KeyText } from '../messages.ts';
import { button, make, type Child } from './dom.ts';
import { problemBox } from './problem-box.ts';
import { keyLabel } from './text.ts';

export interface Question {
  readonly title: string;
  readonly contents: readonly Child[];
  /** Label of the confirm button. */
  readonly action: string;
  /** Label of the cancel button. */
  readonly cancel?: string;
  readonly isDangerous?: boolean;
  /** The confirm button is enabled only after this succeeds. */
  readonly prepare?: (signal: AbortSignal) => Promise<void>;
  /**
   * The dialog stays open while this runs, and shows any error.
   * @param report shows progress
   */
  readonly run: (report: (text: string) => void, signal: AbortSignal) => Promise<void>;
}

export function confirmDialog(question: Question): void {
  const { title, contents, action, isDangerous, prepare, run } = question;
  const ending = new AbortController();
  const state = make('p', { className: 'state', role: 'status' });
  const proceed = button(action, () => void work(), {
    className: isDangerous === true ? 'danger' : 'primary',
  });
  const cancel = button(question.cancel ?? 'Cancel', () => dialog.close());
  const dialog = make(
    'dialog',
    { ariaLabel: title },
    make('h2', {}, title),
    make('div', { className: 'contents' }, ...contents),
    state,
    make('div', { className: 'buttons' }, cancel, proceed),
  );
  dialog.onclose = () => {
    ending.abort();
    dialog.remove();
  };
  const fail = (error: unknown): void => {
    state.replaceChildren(problemBox(error));
    proceed.remove();
    cancel.textContent = 'Close';
  };
  const work = async (): Promise<void> => {
    proceed.disabled = true;
    try {
      await run((text) => (state.textContent = text), ending.signal);
      dialog.close();
    } catch (error) {
      fail(error);
    }
  };
  proceed.disabled = prepare !== undefined;
  prepare?.(ending.signal).then(() => (proceed.disabled = false), fail);
  document.body.append(dialog);
  dialog.showModal();
}

/** An entry in a dialog's list of keys. */
export const nameItem = (key: KeyText, remark = ''): HTMLElement =>
  make('li', {}, make('bdi', {}, keyLabel(key)), remark !== '' && make('small', {}, ` ${remark}`));
