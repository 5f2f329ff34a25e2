// Modal dialogs, the message after a change, and the question before an edit is discarded.
import { render, type ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { KeyText } from '../messages.ts';
import { countText, keyLabel } from './text.ts';

const dialogs = document.body.appendChild(document.createElement('div'));
const messages = document.body.appendChild(document.createElement('div'));
messages.role = 'status';

export function showDialog(dialog: ComponentChildren): void {
  render(null, dialogs);
  render(dialog, dialogs);
}

export const closeDialog = (): void => dialogs.querySelector('dialog')?.close();

export function announce(text: string): void {
  // A new element restarts the animation that hides it.
  const message = (
    <p class="toast" key={Date.now()}>
      {text}
    </p>
  );
  render(message, messages);
}

interface DialogProps {
  readonly title: string;
  readonly children: ComponentChildren;
  readonly buttons?: ComponentChildren;
  /** Label of the button that closes the dialog. */
  readonly cancel?: string;
  /** Takes the place of closing. */
  readonly onCancel?: (() => void) | undefined;
}

export function Dialog({ title, children, buttons, cancel = 'Close', onCancel }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => element.current!.showModal(), []);
  const leave = (event: Event): void => {
    event.preventDefault();
    (onCancel ?? closeDialog)();
  };
  return (
    <dialog ref={element} aria-label={title} onCancel={leave} onClose={() => render(null, dialogs)}>
      <h2>{title}</h2>
      {children}
      <div class="buttons">
        <button onClick={leave}>{cancel}</button>
        {buttons}
      </div>
    </dialog>
  );
}

/** The first of `count` keys. */
export function Names(props: { keys: readonly KeyText[]; count: number; remarks?: string[] }) {
  const { keys, count, remarks } = props;
  return (
    <ul class="names">
      {keys.map((key, i) => (
        <li>
          <bdi>{keyLabel(key)}</bdi> <small>{remarks?.[i]}</small>
        </li>
      ))}
      {count > keys.length && <li>and {countText(count - keys.length)} more</li>}
    </ul>
  );
}

/** Set by the editor while it has changes. There is only one at a time. */
export const unsaved: { discard?: (() => void) | undefined } = {};

/** Runs `leave` immediately if nothing would be lost, and otherwise after confirmation. */
export function afterDiscarding(leave: () => void): void {
  const { discard } = unsaved;
  if (discard === undefined) return leave();
  const proceed = (): void => {
    closeDialog();
    unsaved.discard = undefined;
    discard();
    leave();
  };
  const button = (
    <button class="danger" onClick={proceed}>
      Discard
    </button>
  );
  showDialog(
    <Dialog title="Discard your changes?" cancel="Keep editing" buttons={button}>
      <p>The value that you edited has not been saved.</p>
    </Dialog>,
  );
}
