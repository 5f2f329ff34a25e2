// The "message" stream carries length-prefixed raft messages of any type (etcd:
// rafthttp/msg_codec.go).
//   | 8 bytes: length, big-endian | raftpb.Message |
import { Message, MessageType } from '../../../foundation/wire/gen/raft.ts';
import { Reader, Writer } from '../../../foundation/wire/index.ts';
import { FrameDecoder, readUint64, writeUint64 } from './frames.ts';

/**
 * Encodes one stream. Each message is passed to `measure` and later to `write`, both in stream
 * order.
 */
export interface StreamEncoder {
  /** The number of bytes that `write` will produce for this message. */
  measure(message: Message): number;
  write(message: Message, writer: Writer): void;
  /** The encoded link heartbeat. */
  readonly heartbeat: Uint8Array;
}

const LENGTH_BYTES = 8;

/**
 * A MsgHeartbeat without sender and receiver only keeps the connection alive (rafthttp/stream.go).
 */
export function isLinkHeartbeat(message: Message): boolean {
  return message.type === MessageType.MsgHeartbeat && message.from === 0n && message.to === 0n;
}

export class MessageEncoder implements StreamEncoder {
  readonly heartbeat = encodeMessageFrame(Message.create({ type: MessageType.MsgHeartbeat }));

  measure(message: Message): number {
    return LENGTH_BYTES + Message.sizeOf(message);
  }

  write(message: Message, writer: Writer): void {
    const start = writer.position;
    writer.position += LENGTH_BYTES;
    Message.write(message, writer);
    writeUint64(writer.bytes, start, writer.position - start - LENGTH_BYTES);
  }
}

export class MessageDecoder extends FrameDecoder {
  protected override scan(bytes: Uint8Array, start: number, end: number): number {
    const available = end - start;
    if (available < LENGTH_BYTES) return -LENGTH_BYTES;
    const length = LENGTH_BYTES + readUint64(bytes, start);
    return length <= available ? length : -length;
  }

  protected override decode(bytes: Uint8Array, start: number, end: number): Message | undefined {
    const reader = new Reader(bytes);
    reader.position = start + LENGTH_BYTES;
    const message = Message.read(reader, end);
    this.isViewed = true;
    return isLinkHeartbeat(message) ? undefined : message;
  }
}

/** One length-prefixed message, as at the start of a snapshot transfer. */
export function encodeMessageFrame(message: Message): Uint8Array {
  const size = Message.sizeOf(message);
  const bytes = new Uint8Array(LENGTH_BYTES + size);
  writeUint64(bytes, 0, size);
  Message.write(message, new Writer(bytes, LENGTH_BYTES));
  return bytes;
}
