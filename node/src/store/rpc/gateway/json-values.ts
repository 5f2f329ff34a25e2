// Splits chunked input into top-level JSON values. The requests of a stream are concatenated, with
// optional whitespace.
import { concatBytes, moveBytes, nextCapacity } from '../../../foundation/base/bytes.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import { tooManyRequests } from '../http/exchange.ts';

/** Per request. Parsing millions of elements would block all clients for seconds. */
const MAX_ELEMENTS = 50_000;
/** Enough for the deepest transaction that wire/reader.ts accepts. */
const MAX_DEPTH = 2000;

/**
 * JSON's structural characters (RFC 8259 section 2). In UTF-8, these bytes never occur inside
 * another character.
 */
const Character = {
  Tab: 0x09,
  LineFeed: 0x0a,
  Return: 0x0d,
  Space: 0x20,
  Quote: 0x22,
  Comma: 0x2c,
  Backslash: 0x5c,
  OpenArray: 0x5b,
  CloseArray: 0x5d,
  OpenObject: 0x7b,
  CloseObject: 0x7d,
} as const;

const decoder = new TextDecoder();

function isSpace(byte: number): boolean {
  const { Space, LineFeed, Return, Tab } = Character;
  return byte === Space || byte === LineFeed || byte === Return || byte === Tab;
}

export class JsonValues {
  private readonly maxBytes: number;
  /** Buffer for an incomplete value. */
  private memory: Uint8Array = EMPTY_BYTES;
  private usedBytes = 0;
  private depth = 0;
  private elements = 0;
  private inString = false;
  private isEscaped = false;

  /** @param maxBytes the size limit of one value */
  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  /** Memory retained between chunks. */
  get heldBytes(): number {
    return this.memory.length;
  }

  /**
   * Yields the values completed by this chunk; to continue, the caller must consume all of them. Invalid JSON is
   * passed through, because the parser gives better errors.
   * @throws StatusError if a value is too large
   */
  *push(bytes: Uint8Array): Generator<string, void, undefined> {
    let start = 0;
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at]!;
      if (start === at && this.usedBytes === 0 && isSpace(byte)) start++;
      else if (this.ends(byte)) {
        yield this.textWith(bytes.subarray(start, at + 1));
        start = at + 1;
      }
    }
    this.keep(bytes.subarray(start));
  }

  /** Returns the incomplete trailing value, if any. */
  end(): string | undefined {
    return this.usedBytes === 0 ? undefined : this.textWith(EMPTY_BYTES);
  }

  private keep(bytes: Uint8Array): void {
    const neededBytes = this.usedBytes + bytes.length;
    if (neededBytes > this.maxBytes) throw tooManyRequests();
    if (neededBytes > this.memory.length) {
      const capacity = nextCapacity(this.memory.length, neededBytes, this.maxBytes);
      this.memory = moveBytes(this.memory, this.usedBytes, capacity);
    }
    this.memory.set(bytes, this.usedBytes);
    this.usedBytes = neededBytes;
  }

  /** Completes the buffered value with `bytes` and decodes it. */
  private textWith(bytes: Uint8Array): string {
    const before = this.memory.subarray(0, this.usedBytes);
    const text = decoder.decode(before.length === 0 ? bytes : concatBytes([before, bytes]));
    this.memory = EMPTY_BYTES;
    this.usedBytes = 0;
    this.elements = 0;
    return text;
  }

  /** Consumes a byte and returns whether it ends a value. */
  private ends(byte: number): boolean {
    if (this.inString) return this.endsInString(byte);
    switch (byte) {
      case Character.Quote:
        this.inString = true;
        return false;
      case Character.OpenObject:
      case Character.OpenArray:
        if (++this.depth > MAX_DEPTH) throw refusal(`is nested deeper than ${MAX_DEPTH}`);
        this.count();
        return false;
      case Character.Comma:
        this.count();
        return false;
      case Character.CloseObject:
      case Character.CloseArray:
        this.depth = Math.max(0, this.depth - 1);
        return this.depth === 0;
      default:
        // A bare number or literal ends at whitespace. It is never a valid request.
        return this.depth === 0 && isSpace(byte);
    }
  }

  private endsInString(byte: number): boolean {
    if (this.isEscaped) this.isEscaped = false;
    else if (byte === Character.Backslash) this.isEscaped = true;
    else if (byte === Character.Quote) this.inString = false;
    return !this.inString && this.depth === 0;
  }

  private count(): void {
    if (++this.elements > MAX_ELEMENTS) throw refusal(`has more than ${MAX_ELEMENTS} elements`);
  }
}

const refusal = (what: string): StatusError =>
  new StatusError(GrpcStatus.InvalidArgument, `the request ${what}`);
