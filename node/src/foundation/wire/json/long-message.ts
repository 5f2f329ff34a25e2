// Converts a message of any size to JSON in steps, without joining its parts. After each step, the
// caller can take what was written, so neither form needs a second copy in memory.
import { concatBytes } from '../../base/bytes.ts';
import type { Steps } from '../../base/steps.ts';
import { Reader } from '../reader.ts';
import type { JsonWriter } from './json-writer.ts';
import { shapeOf, type JsonField, type Shape } from './shape.ts';
import { beginValue, endMessage, fieldOf, writeField } from './to-json.ts';

/** The input of one step, which takes less than a millisecond. A multiple of three, for base64. */
export const STEP_BYTES = 48 * 1024;
/** Enough for a tag and a varint. */
const HEAD_BYTES = 20;
const LENGTH_DELIMITED = 2;

/** Positions in the message. */
interface Span {
  start: number;
  end: number;
}

/** One occurrence of a field, from its tag to the end of its value. */
interface Occurrence extends Span {
  readonly tag: number;
  /** Where the content of a length-delimited value starts. */
  readonly contentStart: number;
}

export class LongMessage {
  private readonly type: string;
  private readonly parts: readonly Uint8Array[];
  private readonly stepBytes: number;
  /** The position of each part, followed by the total size. */
  private readonly offsets = [0];
  /** By the start of a message: the result of `spansIn`, which every conversion needs. */
  private readonly spans = new Map<number, Map<JsonField, Span>>();

  /** @param parts their concatenation is the encoded message */
  constructor(type: string, parts: readonly Uint8Array[], stepBytes = STEP_BYTES) {
    this.type = type;
    this.parts = parts;
    this.stepBytes = stepBytes;
    for (const { length } of parts) this.offsets.push(this.offsets.at(-1)! + length);
  }

  /** Writes the same bytes as `writeMessage`. It can be called repeatedly. */
  write(writer: JsonWriter): Steps<void> {
    return this.writeMessage(writer, this.type, { start: 0, end: this.offsets.at(-1)! });
  }

  private *writeMessage(writer: JsonWriter, type: string, message: Span): Steps<void> {
    const shape = shapeOf(type);
    const spans = this.spans.get(message.start) ?? (yield* this.spansIn(shape, message));
    this.spans.set(message.start, spans);
    let previous: JsonField | undefined;
    for (const field of shape.fields) {
      const span = spans.get(field);
      for (let at = span?.start ?? 0; span !== undefined && at < span.end; yield) {
        const { reader, occurrences } = this.nextStep(at, span.end);
        for (const { tag, start, contentStart, end } of occurrences) {
          if (fieldOf(shape, tag) !== field) continue;
          beginValue(writer, field, previous);
          previous = field;
          if (end - at > reader.bytes.length) {
            yield* this.writeLong(writer, field, { tag, start, contentStart, end });
            continue;
          }
          reader.position = start - at;
          writeField(writer, field, reader.tag(), reader);
        }
        at = occurrences.at(-1)!.end;
      }
    }
    endMessage(writer, previous);
  }

  /** Writes a value that is larger than a step. */
  private *writeLong(writer: JsonWriter, field: JsonField, value: Occurrence): Steps<void> {
    const { start, contentStart, end } = value;
    if (field.kind === 'message') {
      yield* this.writeMessage(writer, field.type ?? '', { start: contentStart, end });
    } else if (field.kind === 'bytes') {
      writer.ascii('"');
      for (let at = contentStart; at < end; at += this.stepBytes) {
        const bytes = this.slice(at, Math.min(at + this.stepBytes, end));
        writer.base64(bytes, 0, bytes.length);
        yield;
      }
      writer.ascii('"');
    } else {
      const reader = new Reader(this.slice(start, end));
      writeField(writer, field, reader.tag(), reader);
    }
  }

  /** Finds where each field's values are. Of a field that is not repeated, the last one counts. */
  private *spansIn(shape: Shape, message: Span): Steps<Map<JsonField, Span>> {
    const spans = new Map<JsonField, Span>();
    for (let at = message.start; at < message.end; yield) {
      for (const { tag, start, end } of this.nextStep(at, message.end).occurrences) {
        at = end;
        const field = fieldOf(shape, tag);
        if (field === undefined) continue;
        const known = field.repeated === true ? spans.get(field) : undefined;
        if (known === undefined) spans.set(field, { start, end });
        else known.end = end;
      }
    }
    return spans;
  }

  /** The fields that start in one step. Only the last can continue beyond the reader's bytes. */
  private nextStep(start: number, end: number): { reader: Reader; occurrences: Occurrence[] } {
    const reader = new Reader(
      this.slice(start, Math.min(start + this.stepBytes + HEAD_BYTES, end)),
    );
    const occurrences: Occurrence[] = [];
    while (reader.position < Math.min(this.stepBytes, end - start)) {
      const fieldStart = start + reader.position;
      const tag = reader.tag();
      let length = 0;
      if ((tag & 7) === LENGTH_DELIMITED) length = reader.uint64();
      else reader.skip(tag);
      const contentStart = start + reader.position;
      if (contentStart + length > end) reader.fail(`length ${length} runs past the end`);
      occurrences.push({ tag, start: fieldStart, contentStart, end: contentStart + length });
      reader.position += length;
    }
    return { reader, occurrences };
  }

  /** Copies the bytes only if they are in several parts. */
  private slice(start: number, end: number): Uint8Array {
    const { parts, offsets } = this;
    const pieces: Uint8Array[] = [];
    for (let index = this.partAt(start); index < parts.length && offsets[index]! < end; index++) {
      const offset = offsets[index]!;
      pieces.push(parts[index]!.subarray(Math.max(0, start - offset), end - offset));
    }
    return pieces.length === 1 ? pieces[0]! : concatBytes(pieces);
  }

  /** The index of the last part that starts at or before `position`. */
  private partAt(position: number): number {
    let low = 0;
    let high = this.parts.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.offsets[middle]! <= position) low = middle;
      else high = middle;
    }
    return low;
  }
}
