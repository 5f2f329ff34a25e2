import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { timestampOf } from '../../../store/apply/index.ts';
import { present } from '../../../foundation/base/index.ts';
import { AlarmRequest } from '../../../foundation/wire/gen/rpc.ts';
import { sealingKey, type SealingKey } from '../encryption.ts';
import { manifestObject } from '../manifest.ts';
import { TestLog, TestTimeline } from '../testing/archives.ts';
import { manifestAt } from '../testing/manifests.ts';
import { MemoryDestination } from '../testing/memory-destination.ts';
import { loadArchive } from './catalog.ts';
import { latestTimeline } from './history.ts';
import { timelineObject, type Point } from './names.ts';
import { readEntries } from './reader.ts';
import type { TimelineReason } from './base-link.ts';
import { compressEntries, decompressBlock } from './segment.ts';
import type { Timeline } from './timeline.ts';

const KEY = sealingKey(Buffer.alloc(32, 7));

/** Timestamps at the indexes 1, 3, 5, 7 and 9, with a put between each two. */
async function fixture(key?: SealingKey) {
  const destination = new MemoryDestination();
  const log = new TestLog();
  const next = (timeMs: number): Point => {
    log.put('secret-key', `value ${timeMs}`);
    return log.timestamp(timeMs);
  };
  const points = [log.timestamp(1000), next(2000), next(3000), next(4000), next(5000)] as const;
  const writer = await TestTimeline.create(destination, { start: points[0] }, key);
  await writer.addBase(manifestAt('2026-01-01T00:00:00Z'), points[0], points[1]);
  const load = async () => present((await loadArchive(destination)).timelines[0], 'it exists');
  const read = async (from: number, to: number, timeline?: Timeline) => {
    const batches = readEntries(destination, timeline ?? (await load()), from, to, key);
    const entries = [];
    for await (const batch of batches) entries.push(...batch);
    return entries;
  };
  return { destination, log, points, writer, load, read };
}

describe.each([undefined, KEY])('segments, with key %#', (key) => {
  test('return every range of entries once, even if two archivers overlap', async () => {
    const { log, points, writer, read, load } = await fixture(key);
    const [a, b, c, d, e] = points;
    await writer.addSegments(log, a, c, d);
    await writer.addSegments(log, b, e);
    for (let from = 1; from <= 9; from++) {
      for (let to = from; to <= 9; to++) {
        expect(await read(from, to)).toEqual(log.entries.slice(from - 1, to));
      }
    }
    expect(await load()).toMatchObject({ ranges: [{ from: b, to: e }], holes: [] });
  });

  test('detect every changed byte and every truncation', async () => {
    const { destination, log, points, writer, read } = await fixture(key);
    const [object = ''] = await writer.addSegments(log, points[0], points[1]);
    const good = Buffer.from(await destination.get(object));
    for (let at = 0; at < good.length; at++) {
      const changed = Buffer.from(good);
      changed.writeUInt8(good.readUInt8(at) ^ 0x10, at);
      for (const bytes of [changed, good.subarray(0, at)]) {
        await destination.put(object, bytes);
        await expect(read(1, 3)).rejects.toMatchObject({ code: 'Damaged' });
      }
    }
  });
});

test('the values in the log are stored only encrypted if there is a key', async () => {
  const containsLog = async (key?: SealingKey): Promise<boolean> => {
    const { destination, log, points, writer } = await fixture(key);
    const [object = ''] = await writer.addSegments(log, points[0], points[1]);
    const [block = ''] = compressEntries(log.between(points[0], points[1]));
    return Buffer.from(await destination.get(object)).includes(Buffer.from(block));
  };
  expect([await containsLog(), await containsLog(KEY)]).toEqual([true, false]);
});

test('a missing segment is a hole and an error, not the end of the log', async () => {
  const { destination, log, points, writer, read, load } = await fixture();
  const objects = await writer.addSegments(log, ...points);
  const listed = await load();
  await destination.remove(objects[2] ?? '');
  await expect(read(1, 9)).rejects.toThrow('log entry 6 is missing');
  await expect(read(1, 9, listed)).rejects.toThrow('log entry 6 is missing');
  expect(await load()).toMatchObject({
    ranges: [{ from: points[1], to: points[2] }],
    holes: [{ afterIndex: 5, beforeIndex: 7 }],
  });
});

test('a reader continues in the segment that replaced the ones it listed', async () => {
  const { destination, log, points, writer, read, load } = await fixture();
  const objects = await writer.addSegments(log, ...points);
  const listed = await load();
  await writer.addSegments(log, points[0], points[4]);
  for (const object of objects.slice(1)) await destination.remove(object);
  expect(await read(1, 9, listed)).toEqual(log.entries);
});

test('a torn upload is skipped if it was repeated under another name', async () => {
  const { destination, log, points, writer, read } = await fixture();
  const [a, b, c, , e] = points;
  const [torn = ''] = await writer.addSegments(log, a, c);
  await destination.put(torn, Buffer.from('BNLOG001'));
  await writer.addSegments(log, a, b, c, e);
  expect(await read(1, 9)).toEqual(log.entries);
});

test('a late upload from an abandoned history is never mixed into the log', async () => {
  const { destination, log, points, writer, read } = await fixture();
  const objects = await writer.addSegments(log, ...points);
  const abandoned = new TestLog(3, 2);
  abandoned.entries.push(...log.entries.slice(0, 3));
  for (const value of ['a', 'b', 'c']) abandoned.put('lost', value);
  await writer.addSegments(abandoned, points[1], abandoned.timestamp(3500));
  expect(await read(1, 9)).toEqual(log.entries);
  await destination.remove(objects[1] ?? '');
  await expect(read(1, 9)).rejects.toThrow('different history');
});

test('arbitrary content of a block or a record is an error, not a crash', async () => {
  const { destination, writer } = await fixture();
  await destination.remove(manifestObject(manifestAt('2026-01-01T00:00:00Z').name));
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(bytes.length);
      for (const block of [bytes, gzipSync(bytes), gzipSync(Buffer.concat([length, bytes]))]) {
        try {
          decompressBlock(block, 'object');
        } catch (error) {
          expect(error).toMatchObject({ code: 'Damaged' });
        }
      }
    }),
  );
  await fc.assert(
    fc.property(fc.oneof(fc.json(), fc.string()), async (text) => {
      await destination.put(timelineObject(writer.id), Buffer.from(text));
      expect(await loadArchive(destination)).toMatchObject({ brokenTimelines: [writer.id] });
    }),
  );
});

test('a client cannot forge a timestamp entry with its user name', () => {
  const forged = new TestLog().append({ alarm: AlarmRequest.create() }, 'binnacle-timestamp {}');
  expect(timestampOf(forged)).toBeUndefined();
});

describe('the latest timeline', () => {
  async function latestOf(...history: [TimelineReason, revision: number][]) {
    const destination = new MemoryDestination();
    for (const [i, [reason, revision]] of history.entries()) {
      const log = new TestLog(0, revision);
      const start = log.timestamp(i * 1e6);
      const end = log.timestamp(i * 1e6 + 1000);
      const id = `000${i + 1}-00000000`;
      const writer = await TestTimeline.create(destination, {
        id,
        start,
        reason,
        previous: i === 0 ? null : `000${i}-00000000`,
      });
      await writer.addSegments(log, start, end);
      await writer.addBase(manifestAt(`2026-01-0${i + 1}T00:00:00Z`), start, end);
    }
    return latestTimeline((await loadArchive(destination)).timelines)?.id.slice(0, 4);
  }

  test('is the newest one after a gap or a restore', async () => {
    expect(await latestOf(['first', 50], ['gap', 70])).toBe('0002');
    expect(await latestOf(['first', 50], ['unrelated', 5], ['diverged', 1e9])).toBe('0003');
  });

  test('is never that of a cluster that was bootstrapped empty after a total loss', async () => {
    expect(await latestOf(['first', 50], ['unrelated', 1])).toBe('0001');
    await expect(latestOf(['first', 50], ['unrelated', 2])).rejects.toThrow('--timeline');
    await expect(latestOf(['first', 50], ['unrelated', 2], ['gap', 99])).rejects.toThrow('0001');
  });
});
