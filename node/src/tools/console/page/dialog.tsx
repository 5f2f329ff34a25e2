// Modal dialogs, the message after a change, and the question before work is discarded.
import { render, type ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { KeyText } from '../messages.ts';
import { countText, keyLabel } from './text.ts';

const dialogs = document.body.appendChild(document.createElement('div'));
const messages = document.body.appendChild(document.createElement('div'));
messages.role = 'status';

// A first click or key press can put a confirmation where its repetition lands.
function ignoreRepetition(event: MouseEvent | KeyboardEvent): void {
  const isRepeated = 'key' in event ? event.repeat && event.key === 'Enter' : event.detail > 1;
  if (!isRepeated || !(event.target as Element).closest('dialog, .editor button')) return; // in the body
  event.preventDefault();
  event.stopPropagation();
}
for (const type of ['click', 'keydown'] as const)
  document.body.addEventListener(type, ignoreRepetition, { capture: true });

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

interface DiscardProps extends Omit<DialogProps, 'buttons'> {
  readonly onDiscard: () => void;
}

export function DiscardDialog({ onDiscard, ...props }: DiscardProps) {
  const discard = (): void => {
    closeDialog();
    onDiscard();
  };
  const button = (
    <button class="danger" onClick={discard}>
      Discard
    </button>
  );
  return <Dialog {...props} buttons={button} />;
}

/** Set by the editor while it has changes. There is only one at a time. */
export const unsaved: { discard?: (() => void) | undefined } = {};

/** Runs `leave` immediately if nothing would be lost, and otherwise after confirmation. */
export function afterDiscarding(leave: () => void): void {
  const { discard } = unsaved;
  if (discard === undefined) return leave();
  const proceed = (): void => {
    unsaved.discard = undefined;
    discard();
    leave();
  };
  showDialog(
    <DiscardDialog title="Discard your changes?" cancel="Keep editing" onDiscard={proceed}>
      <p>The value that you edited has not been saved.</p>
    </DiscardDialog>,
  );
}
