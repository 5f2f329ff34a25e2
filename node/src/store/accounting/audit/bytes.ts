// Writes records directly as bytes. Building one as a string creates twenty temporary strings, a
// third of what a put allocates.
import { copyBytes } from '../../../foundation/base/index.ts';

/** A pre-encoded fragment shared by many records. */
export class Fragment {
  readonly text: string;
  readonly bytes: Uint8Array;

  constructor(text: string) {
    this.text = text;
    // A short Buffer is a view of Node's pool, which a cached fragment would keep alive.
    this.bytes = copyBytes(Buffer.from(text));
  }
}

/** Returns the end offset. */
export function writeFragment(target: Uint8Array, at: number, { bytes }: Fragment): number {
  target.set(bytes, at);
  return at + bytes.length;
}

/** Writes a non-negative integer and returns the end offset. */
export function writeNumber(target: Uint8Array, at: number, value: number): number {
  let end = at + 1;
  for (let power = 10; power <= value; power *= 10) end++;
  let rest = value;
  for (let place = end - 1; place >= at; place--) {
    const digit = rest % 10;
    target[place] = 0x30 + digit;
    rest = (rest - digit) / 10;
  }
  return end;
}
