// The "msgappv2" stream carries only MsgApp. When a message directly follows the previous one, only
// its entries and commit index are sent (etcd: rafthttp/msgappv2_codec.go).
//   heartbeat   | 0 |
//   AppEntries  | 1 | 8: number of entries | for each: 8: length, raftpb.Entry | 8: commit index |
//   MsgApp      | 2 | 8: length | raftpb.Message |
import { Entry, Message, MessageType } from '../../../foundation/wire/gen/raft.ts';
import type { MemberId } from '../../../foundation/base/ids.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import { Reader, type Writer } from '../../../foundation/wire/index.ts';
import {
  FrameDecoder,
  limitExceeded,
  readUint64,
  StreamFormatError,
  writeUint64,
} from './frames.ts';
import { isLinkHeartbeat, type StreamEncoder } from './message.ts';

const LINK_HEARTBEAT = 0;
const APP_ENTRIES = 1;
const MSG_APP = 2;
const TYPE_BYTES = 1;
const NUMBER_BYTES = 8;
/** The type, followed by a count or length. */
const HEAD_BYTES = TYPE_BYTES + NUMBER_BYTES;

/** The log position after the last message. Both ends track it, so it need not be sent. */
class Position {
  term = 0;
  index = 0;

  /** True if `message` continues from this position in the same term. */
  predicts(message: Message): boolean {
    return (
      this.index === message.index &&
      this.term === message.logTerm &&
      message.logTerm === message.term
    );
  }

  follow(message: Message): void {
    this.term = message.term;
    this.index = message.entries.at(-1)?.index ?? message.index;
  }
}

export class MsgAppV2Encoder implements StreamEncoder {
  readonly heartbeat = Uint8Array.of(LINK_HEARTBEAT);
  /** Separate positions, because a whole batch is measured before any of it is written. */
  private readonly measured = new Position();
  private readonly written = new Position();

  measure(message: Message): number {
    if (!this.measured.predicts(message)) {
      this.measured.follow(message);
      return HEAD_BYTES + Message.sizeOf(message);
    }
    let size = HEAD_BYTES + NUMBER_BYTES;
    for (const entry of message.entries) size += NUMBER_BYTES + Entry.sizeOf(entry);
    this.measured.index += message.entries.length;
    return size;
  }

  write(message: Message, writer: Writer): void {
    if (this.written.predicts(message)) this.writeEntries(message, writer);
    else this.writeWhole(message, writer);
  }

  private writeEntries(message: Message, writer: Writer): void {
    const bytes = writer.bytes;
    bytes[writer.position] = APP_ENTRIES;
    writeUint64(bytes, writer.position + TYPE_BYTES, message.entries.length);
    writer.position += HEAD_BYTES;
    for (const entry of message.entries) {
      const start = writer.position;
      writer.position += NUMBER_BYTES;
      Entry.write(entry, writer);
      writeUint64(bytes, start, writer.position - start - NUMBER_BYTES);
    }
    writeUint64(bytes, writer.position, message.commit);
    writer.position += NUMBER_BYTES;
    this.written.index += message.entries.length;
  }

  private writeWhole(message: Message, writer: Writer): void {
    const start = writer.position;
    writer.bytes[start] = MSG_APP;
    writer.position += HEAD_BYTES;
    Message.write(message, writer);
    writeUint64(writer.bytes, start + TYPE_BYTES, writer.position - start - HEAD_BYTES);
    this.written.follow(message);
  }
}

/**
 * A part is either a whole frame or, within an AppEntries frame, the header, one entry or the
 * commit index.
 */
export class MsgAppV2Decoder extends FrameDecoder {
  private readonly local: MemberId;
  private readonly remote: MemberId;
  private readonly position = new Position();
  private reader = new Reader(EMPTY_BYTES);
  /** The entries decoded so far from the current AppEntries frame. */
  private entries: Entry[] | undefined;
  private dueEntries = 0;
  private frameBytes = 0;

  constructor(local: MemberId, remote: MemberId, limitBytes?: number) {
    super(limitBytes);
    this.local = local;
    this.remote = remote;
  }

  protected override scan(bytes: Uint8Array, start: number, end: number): number {
    const available = end - start;
    if (this.entries !== undefined) return this.scanAppended(bytes, start, available);
    const type = bytes[start];
    if (type === LINK_HEARTBEAT) return TYPE_BYTES;
    if (type !== APP_ENTRIES && type !== MSG_APP) {
      throw new StreamFormatError(`a msgappv2 frame has the unknown type ${type}`);
    }
    if (available < HEAD_BYTES) return -HEAD_BYTES;
    if (type === APP_ENTRIES) return HEAD_BYTES;
    const length = HEAD_BYTES + readUint64(bytes, start + TYPE_BYTES);
    return length <= available ? length : -length;
  }

  /** Scans an entry, or the commit index after the last entry. */
  private scanAppended(bytes: Uint8Array, start: number, available: number): number {
    if (available < NUMBER_BYTES) return -NUMBER_BYTES;
    const length = NUMBER_BYTES + (this.dueEntries > 0 ? readUint64(bytes, start) : 0);
    if (this.frameBytes + length > this.limitBytes) throw limitExceeded();
    return length <= available ? length : -length;
  }

  protected override decode(bytes: Uint8Array, start: number, end: number): Message | undefined {
    if (this.entries !== undefined) return this.decodeAppended(this.entries, bytes, start, end);
    const type = bytes[start];
    if (type === LINK_HEARTBEAT) return undefined;
    if (type === APP_ENTRIES) {
      this.entries = [];
      this.dueEntries = readUint64(bytes, start + TYPE_BYTES);
      this.frameBytes = HEAD_BYTES;
      return undefined;
    }
    const reader = this.readFrom(bytes, start + HEAD_BYTES);
    const message = Message.read(reader, end);
    this.position.follow(message);
    return isLinkHeartbeat(message) ? undefined : message;
  }

  private decodeAppended(
    entries: Entry[],
    bytes: Uint8Array,
    start: number,
    end: number,
  ): Message | undefined {
    if (this.dueEntries === 0) {
      this.entries = undefined;
      return this.appended(entries, readUint64(bytes, start));
    }
    const entry = Entry.read(this.readFrom(bytes, start + NUMBER_BYTES), end);
    const due = this.position.index + entries.length + 1;
    if (entry.index !== due) {
      throw new StreamFormatError(`unexpected entry index ${entry.index}, expected ${due}`);
    }
    entries.push(entry);
    this.dueEntries--;
    this.frameBytes += end - start;
    return undefined;
  }

  /** Reuses one reader for all parts in the same chunk. */
  private readFrom(bytes: Uint8Array, position: number): Reader {
    if (this.reader.bytes !== bytes) this.reader = new Reader(bytes);
    this.reader.position = position;
    this.isViewed = true;
    return this.reader;
  }

  private appended(entries: Entry[], commit: number): Message {
    const { term, index } = this.position;
    this.position.index = index + entries.length;
    // Hot path: a full literal avoids the copy that create() makes.
    return {
      type: MessageType.MsgApp,
      to: this.local,
      from: this.remote,
      term,
      logTerm: term,
      index,
      entries,
      commit,
      snapshot: undefined,
      reject: false,
      rejectHint: 0,
      context: EMPTY_BYTES,
      vote: 0n,
      responses: [],
    };
  }
}
