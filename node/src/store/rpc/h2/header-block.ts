// Joins HEADERS with its CONTINUATION frames (RFC 9113 section 6.10). A block that is too large or
// too fragmented closes the connection, which prevents CONTINUATION floods such as CVE-2024-27983.
import { copyBytes } from '../../../foundation/base/bytes.ts';
import type { Frame } from './frame-reader.ts';
import { ConnectionError, ErrorCode, Flag } from './protocol.ts';

const MAX_CONTINUATIONS = 64;

/** An incomplete header block. */
export class HeaderBlock {
  readonly streamId: number;
  readonly endStream: boolean;
  bytes = 0;
  private readonly parts: Uint8Array[] = [];
  private readonly limitBytes: number;

  constructor(streamId: number, endStream: boolean, limitBytes: number) {
    this.streamId = streamId;
    this.endStream = endStream;
    this.limitBytes = limitBytes;
  }

  /** Adds a copy of `bytes` [start, end). */
  add(bytes: Uint8Array, start: number, end: number): void {
    this.bytes += end - start;
    if (this.bytes > this.limitBytes || this.parts.length > MAX_CONTINUATIONS) {
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'header block too large');
    }
    this.parts.push(copyBytes(bytes, start, end));
  }

  join(): Uint8Array {
    return Buffer.concat(this.parts, this.bytes);
  }
}

/** Locates the block fragment in a HEADERS payload, skipping pad length, priority and padding. */
export function headersFragment({ flags, streamId, bytes, start, end }: Frame): {
  start: number;
  end: number;
} {
  let from = start;
  let to = end;
  if ((flags & Flag.Padded) !== 0) {
    if (to === from)
      throw new ConnectionError(ErrorCode.FrameSizeError, 'HEADERS without pad length');
    to -= bytes[from] as number; // checked above
    from++;
  }
  if ((flags & Flag.Priority) !== 0) {
    if (end - from < 5) throw new ConnectionError(ErrorCode.FrameSizeError, 'HEADERS too short');
    const dependency = bytes.subarray(from, from + 4);
    if ((Buffer.from(dependency).readUInt32BE(0) & 0x7fff_ffff) === streamId) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'stream depends on itself');
    }
    from += 5;
  }
  if (to < from) throw new ConnectionError(ErrorCode.ProtocolError, 'padding longer than HEADERS');
  return { start: from, end: to };
}
