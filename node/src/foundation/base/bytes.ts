// Byte string comparison and conversion, including the latin1 form used for keys in memory.

// Buffer's conversions are ten times faster than a loop. base has no Node types, so it declares the
// parts it uses.
declare const Buffer: {
  readonly prototype: {
    latin1Slice(this: Uint8Array, start: number, end: number): string;
    latin1Write(this: Uint8Array, text: string, position: number, length: number): number;
    base64Slice(this: Uint8Array, start: number, end: number): string;
  };
  from(text: string, encoding: 'latin1' | 'hex' | 'base64'): Uint8Array;
  allocUnsafeSlow(length: number): Uint8Array;
  compare(a: Uint8Array, b: Uint8Array): -1 | 0 | 1;
};
/** These accept any byte array as `this`, which avoids wrapping it in a Buffer. */
const { latin1Slice, latin1Write, base64Slice } = Buffer.prototype;

/** One character per byte, so the strings sort in byte order and work as Map keys. */
export function latin1FromBytes(bytes: Uint8Array): string {
  const length = bytes.length;
  if (length < 12) {
    let text = '';
    for (let i = 0; i < length; i++) text += String.fromCharCode(bytes[i] ?? 0);
    return text;
  }
  return latin1Slice.call(bytes, 0, length);
}

/** latin1FromBytes for [start, end), without allocating a subarray. */
export function latin1FromRange(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** Below this length, a loop is faster than a call. */
const SHORT_TEXT = 32;

/** `target` must have space for the text. Returns the position after it. */
export function writeLatin1(text: string, target: Uint8Array, position: number): number {
  const { length } = text;
  if (length >= SHORT_TEXT) latin1Write.call(target, text, position, length);
  else for (let i = 0; i < length; i++) target[position + i] = text.charCodeAt(i);
  return position + length;
}

export function bytesFromLatin1(text: string): Uint8Array {
  return Buffer.from(text, 'latin1');
}

/**
 * Follows Go's StdEncoding: padding is required and line breaks are ignored. Returns undefined for
 * invalid input.
 */
export function bytesFromBase64(text: string): Uint8Array | undefined {
  const digits = text.replaceAll(/[\r\n]/g, '');
  if (digits.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(digits)) return undefined;
  return copyBytes(Buffer.from(digits, 'base64'));
}

/** The result is padded and has no line breaks. */
export function base64FromBytes(bytes: Uint8Array): string {
  return base64Slice.call(bytes, 0, bytes.length);
}

/** Compares in unsigned byte order; a prefix sorts before any longer string. */
export function compareBytes(a: Uint8Array, b: Uint8Array): -1 | 0 | 1 {
  return Buffer.compare(a, b);
}

/** The smallest key greater than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/**
 * Frees the underlying buffer if `bytes` spans all of it. The caller must not use `bytes` again. V8
 * runs a full garbage collection for every 64 MB of buffer memory that is not freed.
 */
export function freeBytes(bytes: Uint8Array): void {
  const { buffer } = bytes;
  if (buffer instanceof ArrayBuffer && bytes.length > 0 && buffer.byteLength === bytes.length)
    freeBuffer(buffer);
}

/** Frees the buffer immediately. */
export function freeBuffer(buffer: ArrayBuffer): void {
  buffer.transfer(0);
}

const INITIAL_CAPACITY_BYTES = 128 * 1024;

/**
 * The next size of a buffer that has outgrown `before`. It grows with the bytes actually received,
 * because the announced length cannot be trusted.
 */
export function nextCapacity(before: number, needed: number, announced: number): number {
  return Math.min(announced, Math.max(needed, 2 * before, INITIAL_CAPACITY_BYTES));
}

let onAllocation: ((bytes: number) => void) | undefined;

/**
 * Reports the size of later allocations, so that garbage can be collected in time.
 */
export function observeAllocations(observer: (bytes: number) => void): void {
  onAllocation = observer;
}

/** Smaller buffers come with enough other garbage to be collected in time. */
const REPORTED_BYTES = 8 * 1024;

/** Call before allocating a buffer whose size a client chooses, unless `uninitializedBytes` does. */
export function reportAllocation(length: number): void {
  if (length >= REPORTED_BYTES) onAllocation?.(length);
}

/** Allocates without zeroing, which costs as much as a copy. The caller must write every byte. */
export function uninitializedBytes(length: number): Uint8Array {
  onAllocation?.(length);
  const { buffer, byteOffset } = Buffer.allocUnsafeSlow(length);
  return new Uint8Array(buffer, byteOffset, length);
}

/**
 * Copies the first `used` bytes into a new buffer of `length` bytes and frees the old one. The rest
 * is uninitialized.
 */
export function moveBytes(bytes: Uint8Array, used: number, length: number): Uint8Array {
  const moved = uninitializedBytes(length);
  if (used > 0) moved.set(bytes.subarray(0, used));
  freeBytes(bytes);
  return moved;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && Buffer.compare(a, b) === 0;
}

/** Always copies, unlike `slice`, which returns a view when called on a Buffer. */
export function copyBytes(bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array {
  reportAllocation(end - start);
  return new Uint8Array(bytes.subarray(start, end));
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const whole = new Uint8Array(length);
  let position = 0;
  for (const part of parts) {
    whole.set(part, position);
    position += part.length;
  }
  return whole;
}

export const hexFromBytes = (bytes: Uint8Array): string => bytes.toHex();

/** The keys that a request selects, in the form of etcd's API. */
export interface KeyRange {
  readonly key: Uint8Array;
  /** Exclusive. Empty selects only `key`, and [0] selects all keys from it. */
  readonly rangeEnd: Uint8Array;
}
