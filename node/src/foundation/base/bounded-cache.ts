// A cache for entries whose size clients choose, such as names and tokens. It starts over when it
// is full, which keeps a hit as cheap as a Map's.

/** A Map's entry, the header of its key, and a small object. */
const ENTRY_BYTES = 128;

export class BoundedCache<V> {
  private readonly entries = new Map<string, V>();
  private readonly maxBytes: number;
  private readonly bytesOfValue: (value: V) => number;
  private bytes = 0;

  /** @param bytesOfValue must not change while the value is cached */
  constructor(maxBytes: number, bytesOfValue: (value: V) => number) {
    this.maxBytes = maxBytes;
    this.bytesOfValue = bytesOfValue;
  }

  get(key: string): V | undefined {
    return this.entries.get(key);
  }

  set(key: string, value: V): void {
    this.delete(key);
    const bytes = this.bytesOf(key, value);
    if (this.bytes + bytes > this.maxBytes) {
      this.entries.clear();
      this.bytes = 0;
    }
    this.entries.set(key, value);
    this.bytes += bytes;
  }

  delete(key: string): void {
    const value = this.entries.get(key);
    if (value === undefined) return;
    this.entries.delete(key);
    this.bytes -= this.bytesOf(key, value);
  }

  [Symbol.iterator](): Iterator<[string, V]> {
    return this.entries[Symbol.iterator]();
  }

  private bytesOf(key: string, value: V): number {
    return ENTRY_BYTES + maxBytesOfText(key) + this.bytesOfValue(value);
  }
}

/** V8 stores a character in one or two bytes. */
export const maxBytesOfText = (text: string): number => 2 * text.length;
