import { beforeEach, expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { FairScheduler, type AddressFlow } from './fair-scheduler.ts';

let clock: FakeClock;
let turns: FairScheduler;
beforeEach(() => {
  clock = new FakeClock();
  turns = new FairScheduler(clock);
});

/** A connection with a number of frames waiting to be read. */
class Backlog {
  readonly share: AddressFlow;
  left: number;

  constructor(name: string, address: string, frames: number) {
    this.share = turns.join(name, address);
    this.left = frames;
  }

  resumeChunk(): void {
    const sharer = turns.flowOf(this.share);
    const read = Math.min(sharer?.framesLeft ?? Infinity, this.left);
    this.left -= read;
    if (sharer === undefined) return;
    sharer.framesLeft -= read;
    if (this.left > 0) turns.wait(sharer, this);
  }
}

const pass = async (count: number): Promise<void> => {
  for (let turn = 0; turn < count; turn++) await clock.yieldNow();
};

test('a single client is read without limit on all its connections', () => {
  const connections = [1, 2, 3].map(() => new Backlog('flood', '10.0.0.1', 100_000));
  for (const connection of connections) connection.resumeChunk();
  expect(connections.map(({ left }) => left)).toEqual([0, 0, 0]);
});

test('with other clients active, a name gets one quantum for all its addresses', async () => {
  const first = new Backlog('flood', '10.0.0.1', 100);
  const second = new Backlog('flood', '10.0.0.2', 100);
  const other = new Backlog('other', '10.0.0.3', 2);
  other.resumeChunk();
  first.resumeChunk();
  second.resumeChunk();
  expect([first.left > 0, second.left]).toEqual([true, 100]);
  other.left = 2;
  other.resumeChunk();
  expect(other.left).toBe(0);
  await pass(60);
  expect([first.left, second.left]).toEqual([0, 0]);
});

test('backlogged clients get the large quantum until a light client arrives', async () => {
  const floods = ['one', 'two'].map((name) => new Backlog(name, `${name}:1`, 1_000_000));
  for (const { share } of floods) turns.flowOf(share);
  for (const flood of floods) flood.resumeChunk();
  const readInTurns = async (turns: number) => {
    const before = floods.map(({ left }) => left);
    await pass(turns);
    return floods.map(({ left }, i) => (before[i]! - left) / turns);
  };
  await pass(3);
  const [many = 0, ofOther] = await readInTurns(10);
  expect(ofOther).toBe(many);
  new Backlog('three', '10.0.0.3', 1).resumeChunk();
  await pass(1);
  const [few = 0] = await readInTurns(10);
  expect(many).toBeGreaterThan(4 * few);
});

test('addresses that share a name are scheduled fairly', async () => {
  const flood = new Backlog('shared', '10.0.0.1', 10_000);
  const other = new Backlog('shared', '10.0.0.2', 2);
  other.resumeChunk();
  flood.resumeChunk();
  expect([other.left, flood.left > 0]).toEqual([0, true]);
  other.left = 2;
  other.resumeChunk();
  expect(other.left).toBe(0);
});

test('one of a client’s connections does not starve its others', async () => {
  const flood = new Backlog('same', '10.0.0.1', 10_000);
  new Backlog('other', '10.0.0.2', 1).resumeChunk();
  flood.resumeChunk();
  const single = new Backlog('same', '10.0.0.1', 2);
  single.resumeChunk();
  await pass(3);
  expect([single.left, flood.left > 0]).toEqual([0, true]);
});

test('a long-idle client does not count as active', () => {
  const flood = new Backlog('flood', '10.0.0.1', 100_000);
  new Backlog('other', '10.0.0.2', 1).resumeChunk();
  flood.resumeChunk();
  expect(flood.left).toBeGreaterThan(0);
  clock.advance(5000);
  expect(turns.flowOf(flood.share)).toBeUndefined();
});

test('a client is removed with its last connection', () => {
  const one = new Backlog('one', '10.0.0.1', 1);
  const another = new Backlog('one', '10.0.0.1', 1);
  expect(another.share).toBe(one.share);
  turns.leave(one.share);
  turns.leave(one.share);
  expect(turns.join('one', '10.0.0.1')).not.toBe(one.share);
});
