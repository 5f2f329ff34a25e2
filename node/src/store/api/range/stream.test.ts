// A stream's chunks are in pooled memory, which must be returned however the stream ends.
import { expect, test, vi } from 'vitest';
import { MemoryPool, SLICE_MS, utf8FromText } from '../../../foundation/base/index.ts';
import {
  CompactionRequest,
  RangeRequest,
  RangeStreamResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { FakeCall, FakeResponses, settle, statusOf } from '../testing/fake-call.ts';
import { FakeMember } from '../testing/fake-member.ts';
import { PIECE_BYTES } from './response-builder.ts';
import { streamRange } from './stream.ts';

const KEYS = 40;
const valueOf = (i: number): string => String(i % 10).repeat(30_000 + i);

/** Starts a stream that waits for its client after each chunk. */
async function blockedStream() {
  const fake = await FakeMember.start();
  for (let i = 0; i < KEYS; i++) await fake.put(`k${100 + i}`, valueOf(i));
  const pool = new MemoryPool(fake.clock, PIECE_BYTES);
  const take = vi.spyOn(pool, 'take');
  const release = vi.spyOn(pool, 'release');
  const call = new FakeCall();
  const responses = new FakeResponses(RangeStreamResponse, 1);
  const request = RangeRequest.create({ key: utf8FromText('k'), rangeEnd: utf8FromText('l') });
  const member = { ...fake.api, maxRequestBytes: 200_000 };
  const ended = streamRange(member, pool, request, call, responses).then(() => 'OK', statusOf);
  await settle();
  const takenPieces = (): number => take.mock.calls.length - release.mock.calls.length;
  expect(takenPieces()).toBeGreaterThan(0);
  const finish = async (): Promise<string> => {
    for (let i = 0; i < KEYS; i++) {
      responses.read();
      await settle();
    }
    return ended;
  };
  return { fake, call, responses, takenPieces, finish };
}

test('a complete stream has every value, and returns its memory', async () => {
  const { responses, takenPieces, finish } = await blockedStream();
  expect(await finish()).toBe('OK');
  const kvs = responses.received.flatMap(({ rangeResponse }) => rangeResponse?.kvs ?? []);
  expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(
    Array.from({ length: KEYS }, (_, i) => valueOf(i)),
  );
  expect(takenPieces()).toBe(0);
});

test('a canceled stream returns its memory', async () => {
  const { call, takenPieces, finish } = await blockedStream();
  call.cancel();
  await finish();
  expect(takenPieces()).toBe(0);
});

test('a stream whose revision is compacted returns its memory', async () => {
  const { fake, takenPieces, finish } = await blockedStream();
  await fake.put(`k${100 + KEYS - 1}`, 'new');
  const { revision } = fake.store;
  await fake.api.propose({ compaction: CompactionRequest.create({ revision }) });
  for (let i = 0; i < 100; i++) await fake.clock.advance(10);
  expect(await finish()).toMatch(/compacted/);
  expect(takenPieces()).toBe(0);
});

test('a stream whose client keeps up lets other requests run between slices', async () => {
  const fake = await FakeMember.start();
  for (let i = 0; i < KEYS; i++) await fake.put(`k${100 + i}`, valueOf(i));
  let nowMs = 0;
  vi.spyOn(fake.clock, 'monotonicMs').mockImplementation(() => (nowMs += SLICE_MS));
  const yielded = vi.spyOn(fake.clock, 'yieldNow').mockResolvedValue();
  const request = RangeRequest.create({ key: utf8FromText('k'), rangeEnd: utf8FromText('l') });
  const responses = new FakeResponses(RangeStreamResponse, Infinity);
  const pool = new MemoryPool(fake.clock, PIECE_BYTES);
  await streamRange(fake.api, pool, request, new FakeCall(), responses);
  expect(yielded.mock.calls.length).toBeGreaterThan(5);
});
