// The interface of generated message codecs, and the `encode` and `decode` entry points.
import { reportAllocation } from '../base/bytes.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

/** Creates, sizes, writes and reads one message type. gen/ has one codec per message. */
export interface Codec<T> {
  /** Full protobuf name, as in `etcdserverpb.PutRequest`. */
  readonly name: string;
  /** Returns a message with every field set, from `init` or to its default. */
  create(init?: Partial<T>): T;
  sizeOf(message: T): number;
  write(message: T, writer: Writer): void;
  /**
   * Reads fields until `end`, skipping unknown ones. Byte fields are views into the reader's input.
   * @param before an earlier occurrence of the same field, which is merged into the result and must
   * not be reused
   */
  read(reader: Reader, end: number, before?: T): T;
}

export type MethodKind = 'unary' | 'serverStream' | 'clientStream' | 'bidiStream';

/** A gRPC method's path and message types. */
export interface Method<Req, Res> {
  /** `/etcdserverpb.KV/Put` */
  readonly path: string;
  readonly kind: MethodKind;
  readonly request: Codec<Req>;
  readonly response: Codec<Res>;
}

export function encode<T>(codec: Codec<T>, message: T): Uint8Array {
  const size = codec.sizeOf(message);
  reportAllocation(size);
  const writer = new Writer(new Uint8Array(size));
  codec.write(message, writer);
  return writer.bytes;
}

/**
 * Decodes a complete message. Byte fields are views into `bytes`.
 * @throws DecodeError for invalid input
 */
export function decode<T>(codec: Codec<T>, bytes: Uint8Array): T {
  return codec.read(new Reader(bytes), bytes.length);
}
