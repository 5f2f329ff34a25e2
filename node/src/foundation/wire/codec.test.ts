// Compares the codecs with protobufjs, field by field, on random messages of every type.
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { expect, test } from 'vitest';
import { decode, encode, type Codec } from './codec.ts';
import { DecodeError } from './reader.ts';
import { Writer } from './writer.ts';
import * as kv from './gen/kv.ts';
import * as otlpTrace from './gen/otlp-trace.ts';
import * as raft from './gen/raft.ts';
import * as raftInternal from './gen/raft-internal.ts';
import * as rpc from './gen/rpc.ts';
import { arbitraryPlain, root } from './testing/random-messages.ts';

const isCodec = (value: unknown): value is Codec<unknown> =>
  typeof value === 'object' && value !== null && 'sizeOf' in value;
const codecs = [kv, otlpTrace, raft, raftInternal, rpc].flatMap((module) =>
  Object.values(module).filter(isCodec),
);

/** Decodes with protobufjs into a form that is independent of field order. */
const meaning = (type: protobuf.Type, bytes: Uint8Array) =>
  type.toObject(type.decode(bytes), { longs: String, bytes: String, defaults: true });

test.each(codecs.map((codec) => [codec.name, codec] as const))(
  '%s is read and written as protobufjs does',
  async (name, codec) => {
    const type = root.lookupType(name);
    await fc.assert(
      fc.property(arbitraryPlain(type, 2), (plain) => {
        const theirs = new Uint8Array(type.encode(type.fromObject(plain)).finish());
        const message = decode(codec, theirs);
        const ours = encode(codec, message);
        expect(ours.length).toBe(codec.sizeOf(message));
        expect(meaning(type, ours)).toEqual(meaning(type, theirs));
        expect(decode(codec, ours)).toEqual(message);
      }),
      { numRuns: 25 },
    );
  },
);

test('arbitrary bytes either decode or fail with DecodeError', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), fc.constantFrom(...codecs), (bytes, codec) => {
      try {
        decode(codec, bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
      }
    }),
    { numRuns: 3000 },
  );
});

const failing = (codec: Codec<unknown>, bytes: number[] | Uint8Array) =>
  expect(() => decode(codec, Uint8Array.from(bytes)));

test('input that Go rejects is rejected', () => {
  const { ConfState } = raft;
  failing(kv.KeyValue, [0x8a, 0x80, 0x80, 0x80, 0x10, 1, 97]).toThrow('field number out of range');
  failing(kv.KeyValue, [0x0a, 0x81, 0x80, 0x80, 0x80, 0x10, 97]).toThrow('runs past the end');
  failing(kv.KeyValue, [0x30, ...Array<number>(9).fill(0x80), 2]).toThrow('over 64 bits');
  failing(ConfState, [0x0a, 2, 1, 0x80, 0x28]).toThrow('packed field runs past its end');
  failing(kv.KeyValue, [0x0c]).toThrow('wire type 4');
  failing(kv.KeyValue, [0x7b, 0x08, 1, 0x74]).toThrow('wire type 4');
});

test('an unknown group is skipped', () => {
  const bytes = Uint8Array.of(0x7b, 0x08, 1, 0x13, 0x14, 0x7c, 0x0a, 1, 97);
  expect(decode(kv.KeyValue, bytes).key).toEqual(Uint8Array.of(97));
});

test('the last field of a oneof wins', () => {
  const { RangeRequest, PutRequest, RequestOp } = rpc;
  const range = encode(RequestOp, RequestOp.create({ requestRange: RangeRequest.create() }));
  const put = encode(RequestOp, RequestOp.create({ requestPut: PutRequest.create() }));
  const read = decode(RequestOp, Uint8Array.from([...range, ...put]));
  expect(read.requestRange).toBeUndefined();
  expect(read.requestPut).toBeDefined();
});

test('repeated occurrences of a message field are merged', () => {
  const { Snapshot, SnapshotMetadata, ConfState } = raft;
  const half = (metadata: Partial<raft.SnapshotMetadata>): Uint8Array =>
    encode(Snapshot, Snapshot.create({ metadata: SnapshotMetadata.create(metadata) }));
  const both = Uint8Array.from([
    ...half({ term: 5, confState: ConfState.create({ voters: [1n] }) }),
    // Only encoded fields overwrite earlier values. etcd's proto2 messages encode all numeric
    // fields.
    ...[0x12, 6, 0x0a, 2, 0x08, 2, 0x10, 7],
  ]);
  expect(decode(Snapshot, both).metadata).toEqual({
    term: 5,
    index: 7,
    confState: ConfState.create({ voters: [1n, 2n] }),
  });
});

test('recursive messages are rejected beyond the nesting limit', () => {
  const nested = (depth: number): Uint8Array => {
    let bytes = new Uint8Array(0);
    for (let i = 0; i < depth; i++) {
      // TxnRequest.success, RequestOp.requestTxn
      bytes = wrapped(0x12, wrapped(0x22, bytes));
    }
    return bytes;
  };
  expect(decode(rpc.TxnRequest, nested(300)).success).toHaveLength(1);
  failing(rpc.TxnRequest, nested(600)).toThrow(DecodeError);
  failing(rpc.TxnRequest, nested(5000)).toThrow(/nested deeper/);
});

function wrapped(tag: number, inner: Uint8Array): Uint8Array<ArrayBuffer> {
  const writer = new Writer(new Uint8Array(inner.length + 6));
  writer.varint(tag);
  writer.bytesField(inner);
  return writer.bytes.slice(0, writer.position) as Uint8Array<ArrayBuffer>; // slice copies
}

test('integers at the edges of 64 bits', () => {
  const lease = kv.KeyValue.create({ lease: -(2n ** 63n), modRevision: Number.MAX_SAFE_INTEGER });
  expect(decode(kv.KeyValue, encode(kv.KeyValue, lease))).toEqual(lease);
  const id = raft.Message.create({ from: 2n ** 64n - 1n, term: 2 ** 53 - 1 });
  expect(decode(raft.Message, encode(raft.Message, id))).toEqual(id);
  // modRevision (field 3) of 2^53
  expect(() =>
    decode(kv.KeyValue, Uint8Array.from([0x18, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10])),
  ).toThrow(/exceeds 2\^53/);
});
