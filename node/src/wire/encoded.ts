// Messages that are encoded before they come to the server: what lies encoded in the store needs no decoding.
import { MESSAGE_PREFIX_BYTES, MessageBlock } from '../base/call.ts';
import { encode, type Codec } from './codec.ts';
import type { Writer } from './writer.ts';

/** An encoded message. Its parts, one behind the other, are its bytes; they do not change before they are released. */
export class EncodedMessage {
  readonly parts: readonly Uint8Array[];
  readonly sizeBytes: number;
  /** Called by the server once it does not read the parts any more: then their memory is used again. */
  readonly release: (() => void) | undefined;

  constructor(parts: readonly Uint8Array[], sizeBytes: number, release?: () => void) {
    this.parts = parts;
    this.sizeBytes = sizeBytes;
    this.release = release;
  }
}

export function encodedMessage(parts: readonly Uint8Array[], release?: () => void): EncodedMessage {
  const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
  return new EncodedMessage(parts, sizeBytes, release);
}

/** The bytes of each message that a handler sends, without gRPC's prefix. */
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

/** Gives back the memory of an answer that will not be sent. */
export function releaseUnsent(response: unknown): void {
  if (response instanceof EncodedMessage) response.release?.();
}

/** The codec of messages of which some are encoded already. These are written once. */
export function orEncoded<T>(codec: Codec<T>): Codec<T | EncodedMessage> {
  return {
    name: codec.name,
    create: (init) => codec.create(init as Partial<T>), // an encoded one is not made field by field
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
