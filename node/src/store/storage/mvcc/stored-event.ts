// An event from the history. Its KeyValue stays encoded, because watchers receive the same bytes.
import { bytesFromLatin1, copyBytes } from '../../../foundation/base/index.ts';
import { EventType, KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { decode, Reader } from '../../../foundation/wire/index.ts';

const CREATE_REVISION_TAG = 16;
const VALUE_TAG = 42;

export class StoredEvent {
  /** As latin1. */
  readonly key: string;
  readonly revision: number;
  /** The encoded mvccpb.KeyValue of a put. Empty for a deletion. */
  readonly encodedKv: Uint8Array;
  readonly isCreation: boolean = false;
  readonly valueBytes: number = 0;

  /**
   * @param encodedKv is retained and must not be modified
   * @throws DecodeError for invalid input
   */
  constructor(key: string, revision: number, encodedKv: Uint8Array) {
    this.key = key;
    this.revision = revision;
    this.encodedKv = encodedKv;
    for (const reader = new Reader(encodedKv); reader.position < encodedKv.length;) {
      const tag = reader.tag();
      if (tag === CREATE_REVISION_TAG) this.isCreation = reader.int64() === revision;
      else if (tag === VALUE_TAG) {
        const end = reader.end();
        this.valueBytes = end - reader.position;
        reader.position = end;
      } else reader.skip(tag);
    }
  }

  get type(): number {
    return this.encodedKv.length === 0 ? EventType.DELETE : EventType.PUT;
  }

  /** Decodes the event on every call. */
  get kv(): KeyValue {
    if (this.type === EventType.PUT) return decode(KeyValue, this.encodedKv);
    const key = copyBytes(bytesFromLatin1(this.key));
    return KeyValue.create({ key, modRevision: this.revision });
  }
}
