// Pre-encoded responses, so that data stored in encoded form can be sent without decoding it.
import { MESSAGE_PREFIX_BYTES, MessageBlock } from '../base/call.ts';
import { encode, type Codec } from './codec.ts';
import type { Writer } from './writer.ts';

/** The message is the concatenation of `parts`, which must not change until they are released. */
export class EncodedMessage {
  readonly parts: readonly Uint8Array[];
  readonly sizeBytes: number;
  /** Called by the server when it no longer needs the parts, so that their memory can be reused. */
  readonly release: (() => void) | undefined;

  constructor(parts: readonly Uint8Array[], sizeBytes: number, release?: () => void) {
    this.parts = parts;
    this.sizeBytes = sizeBytes;
    this.release = release;
  }
}

/**
 * A message whose parts other calls send too. Each part holds whole values of one field, so the
 * JSON gateway can convert it once for all of them.
 */
export class SharedMessage extends EncodedMessage {
  constructor(parts: readonly Uint8Array[]) {
    super(parts, sizeOf(parts));
  }
}

/**
 * One of a stream's messages in pooled memory. Each part is released as soon as it is written, so a
 * client that stops before the end of the message holds only what is still charged to it. The last
 * part must not be empty.
 */
export class StreamedMessage extends EncodedMessage {
  /** Called for the parts in order. `release` frees those that remain. */
  readonly releasePart: (part: Uint8Array) => void;

  constructor(
    parts: readonly Uint8Array[],
    memory: { release(): void; releasePart(part: Uint8Array): void },
  ) {
    super(parts, sizeOf(parts), () => memory.release());
    this.releasePart = (part) => memory.releasePart(part);
  }
}

const sizeOf = (parts: readonly Uint8Array[]): number =>
  parts.reduce((sum, { length }) => sum + length, 0);

/** The field names, quotes and decimal numbers of a typical KeyValue in JSON. */
const JSON_KEY_VALUE_BYTES = 100;

/** The approximate size in JSON of a message of `bytes`. Base64 adds a third. */
export const estimateJsonBytes = (bytes: number, keyValues: number): number =>
  Math.ceil((4 * bytes) / 3) + keyValues * JSON_KEY_VALUE_BYTES;

export function encodedMessage(parts: readonly Uint8Array[], release?: () => void): EncodedMessage {
  return new EncodedMessage(parts, sizeOf(parts), release);
}

/** Encodes each message that a handler sends, without the gRPC prefix. */
export function encodeEach<T>(codec: Codec<T>, sent: T | MessageBlock): Uint8Array[] {
  if (!(sent instanceof MessageBlock)) return [encode(codec, sent)];
  const bytes = new Uint8Array(sent.size);
  sent.write(bytes, 0);
  const view = new DataView(bytes.buffer);
  const each: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const start = at + MESSAGE_PREFIX_BYTES;
    at = start + view.getUint32(at + 1);
    each.push(bytes.subarray(start, at));
  }
  return each;
}

/** Releases the memory of a response that will not be sent. */
export function releaseUnsent(response: unknown): void {
  if (response instanceof EncodedMessage) response.release?.();
}

/** Extends a codec to accept pre-encoded messages, which can be written only once. */
export function orEncoded<T>(codec: Codec<T>): Codec<T | EncodedMessage> {
  return {
    name: codec.name,
    create: (init) => codec.create(init as Partial<T>), // `create` never builds an EncodedMessage
    sizeOf: (message) =>
      message instanceof EncodedMessage ? message.sizeBytes : codec.sizeOf(message),
    write(message, writer) {
      if (message instanceof EncodedMessage) writeParts(message, writer);
      else codec.write(message, writer);
    },
    read: (reader, end) => codec.read(reader, end),
  };
}

function writeParts({ parts, release }: EncodedMessage, writer: Writer): void {
  for (const part of parts) {
    writer.bytes.set(part, writer.position);
    writer.position += part.length;
  }
  release?.();
}
