import { beforeEach, expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { RequestStages } from './request-stages.ts';

let clock: FakeClock;
let stages: RequestStages;

beforeEach(() => {
  clock = new FakeClock();
  stages = new RequestStages(clock);
});

/** Rounds to the timeline's resolution. */
const rounded = (times: object) =>
  Object.fromEntries(Object.entries(times).map(([name, ms]) => [name, Math.round(ms / 25) * 25]));

test('a write’s time is split into queue, disk, quorum and apply', () => {
  clock.advance(100);
  stages.proposed();
  clock.advance(300);
  stages.synced(300);
  clock.advance(500);
  stages.applying(clock.monotonicMs());
  clock.advance(200);
  expect(rounded(stages.ofWrite(1100))).toEqual({
    queue: 100,
    disk: 300,
    raft: 500,
    apply: 200,
    answer: 0,
  });
});

test('activity before and after the request is excluded', () => {
  stages.proposed();
  clock.advance(2000);
  stages.synced(2000);
  clock.advance(50);
  stages.proposed();
  clock.advance(400);
  expect(rounded(stages.ofWrite(450))).toEqual({
    queue: 50,
    disk: 0,
    raft: 400,
    apply: 0,
    answer: 0,
  });
});

test('a write that was never proposed spent all its time queued', () => {
  clock.advance(7000);
  expect(rounded(stages.ofWrite(7000))).toMatchObject({ queue: 7000, raft: 0 });
});

test('a read’s time is split into waiting for the leader and building the response', () => {
  clock.advance(50);
  stages.readRequested();
  clock.advance(250);
  stages.confirmed();
  clock.advance(600);
  expect(rounded(stages.ofRead(900))).toEqual({
    queue: 50,
    raft: 250,
    disk: 0,
    apply: 0,
    answer: 600,
  });
});

test('on a sole voter, all of a read’s time goes to building the response', () => {
  clock.advance(900);
  expect(rounded(stages.ofRead(900))).toMatchObject({ queue: 0, raft: 0, answer: 900 });
});

test('a reused slot keeps nothing from its previous span', () => {
  stages.synced(0);
  clock.advance(10);
  stages.synced(10);
  clock.advance(2048 * 20);
  stages.proposed();
  clock.advance(100);
  expect(stages.ofWrite(100).disk).toBe(0);
});
