// A text area for a value: as text, or as its bytes in hex or Base64, whichever is chosen.
import { choice, make } from './dom.ts';
import { read, write, type Notation, type Written } from './notation.ts';

const NOTATIONS = { text: 'Text', hex: 'Hex', base64: 'Base64' } as const;

export class ValueField {
  readonly area = make('textarea', { spellcheck: false, ariaLabel: 'Value' });
  readonly notations = choice(NOTATIONS, 'Written as', (wanted) => this.#change(wanted));
  readonly #say: (problem: string) => void;
  #notation: Notation = 'hex';
  #lineEnd: Written['lineEnd'] = '\n';

  /** @param say told what is wrong, and '' when that is over */
  constructor(value: Uint8Array, notation: Notation, say: (problem: string) => void) {
    this.#say = say;
    try {
      this.#show(value, notation);
    } catch (error) {
      this.#show(value, 'hex');
      say(messageIn(error));
    }
    this.notations.value = this.#notation;
  }

  get isText(): boolean {
    return this.#notation === 'text';
  }

  /** Undefined, and the reason is told, where it is none. */
  read(): Uint8Array<ArrayBuffer> | undefined {
    try {
      return read({ text: this.area.value, lineEnd: this.#lineEnd }, this.#notation);
    } catch (error) {
      this.#say(messageIn(error));
      return undefined;
    }
  }

  /** Stays as it is where the value can't be written so. */
  #change(wanted: Notation): void {
    const value = this.read();
    try {
      if (value !== undefined) this.#show(value, wanted);
    } catch (error) {
      this.#say(messageIn(error));
    }
    this.notations.value = this.#notation;
  }

  #show(value: Uint8Array, notation: Notation): void {
    const { text, lineEnd } = write(value, notation);
    this.area.value = text;
    this.#notation = notation;
    this.#lineEnd = lineEnd;
    this.#say('');
  }
}

export const messageIn = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);
