// Converts messages that consist of the same parts, such as one event for many watchers. Each part
// is converted once.
import { present } from '../../base/assert.ts';
import type { Steps } from '../../base/steps.ts';
import { Reader } from '../reader.ts';
import { JsonWriter } from './json-writer.ts';
import { STEP_BYTES } from './long-message.ts';
import { shapeOf, type JsonField, type Shape } from './shape.ts';
import { beginValue, endMessage, fieldOf, writeField } from './to-json.ts';

/** Looking up and copying a part costs as much as converting this many bytes. */
const PART_BYTES = 64;
/** Copying is at least this many times faster than converting. */
const COPY_SPEED = 16;
/** The most JSON that is kept for sharing. */
const MAX_KEPT_BYTES = 16 * 1024 * 1024;

export class SharedFields {
  /** By part: its values, with commas between them. */
  private converted = new WeakMap<Uint8Array, Uint8Array>();
  private keptBytes = 0;

  /** A part can outlive its delivery by far, and its JSON is not charged to anyone. */
  clear(): void {
    this.converted = new WeakMap();
    this.keptBytes = 0;
  }

  /**
   * Writes the same bytes as `writeMessage`.
   * @param parts those of a `SharedMessage`
   */
  *write(writer: JsonWriter, type: string, parts: readonly Uint8Array[]): Steps<void> {
    const shape = shapeOf(type);
    let previous: JsonField | undefined;
    let workBytes = 0;
    for (const { field, values } of byField(shape, parts)) {
      for (const part of values) {
        let json = this.converted.get(part);
        if (json === undefined) {
          json = convert(field, part);
          if (this.keptBytes + json.length > MAX_KEPT_BYTES) this.clear();
          this.converted.set(part, json);
          this.keptBytes += json.length;
          workBytes += part.length;
        }
        beginValue(writer, field, previous);
        writer.raw(json);
        previous = field;
        workBytes += PART_BYTES + json.length / COPY_SPEED;
        if (workBytes < STEP_BYTES) continue;
        workBytes = 0;
        yield;
      }
    }
    endMessage(writer, previous);
  }
}

/** The parts of each field that has some, in the order of the output. */
function byField(shape: Shape, parts: readonly Uint8Array[]) {
  const groups = shape.fields.map((field) => ({ field, values: new Array<Uint8Array>() }));
  for (const part of parts) {
    if (part.length === 0) continue;
    const field = present(fieldOf(shape, new Reader(part).tag()), 'a part has a known field');
    groups[shape.fields.indexOf(field)]?.values.push(part);
  }
  return groups;
}

/** Measures first, so that the result has no spare capacity. */
function convert(field: JsonField, part: Uint8Array): Uint8Array {
  const writeValues = (writer: JsonWriter): JsonWriter => {
    for (const reader = new Reader(part); reader.position < part.length;) {
      if (reader.position > 0) writer.ascii(',');
      writeField(writer, field, reader.tag(), reader);
    }
    return writer;
  };
  const { length } = writeValues(new JsonWriter());
  return writeValues(new JsonWriter(new Uint8Array(length))).take();
}
