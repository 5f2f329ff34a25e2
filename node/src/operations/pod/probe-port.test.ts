import { afterEach, beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { ProbePort, type ProbeState } from './probe-port.ts';

const STARTING: ProbeState = {
  startProblem: 'waiting for the policy',
  readyProblem: undefined,
  undecided: 'empty',
  survey: () => undefined,
  report: () => Promise.resolve({ problem: 'waiting', blankClaim: null, cluster: null }),
  rest: undefined,
};
const RUNNING: ProbeState = {
  ...STARTING,
  startProblem: undefined,
  readyProblem: undefined,
  undecided: undefined,
  survey: () => undefined,
  rest: (_request, responder) => responder.respond(200, {}, 'from the member'),
};

let state: ProbeState;
let port: ProbePort;
let url: string;

beforeEach(async () => {
  port = new ProbePort(realWorld().clock, SILENT_LOGGER, () => state);
  url = `http://127.0.0.1:${await port.listen('127.0.0.1', 0)}`;
});
afterEach(() => port.close());

async function ask(path: string): Promise<string> {
  const response = await fetch(`${url}${path}`);
  return `${response.status} ${(await response.text()).trim()}`;
}

test('a starting pod is live, and reports what it is waiting for', async () => {
  state = STARTING;
  expect(await ask('/probe/live')).toBe('200 ok');
  expect(await ask('/probe/startup')).toBe('500 waiting for the policy');
  expect(await ask('/probe/ready')).toBe('500 waiting for the policy');
  expect(await ask('/probe/discovery')).toBe('200 {"state":"empty"}');
  expect(await ask('/metrics')).toBe('503 waiting for the policy');
});

test('a waiting pod with data reports the contents of its volume', async () => {
  state = STARTING;
  expect(await ask('/probe/survey')).toBe('404 the volume is empty or in use');
  state = { ...STARTING, survey: () => Promise.resolve({ lastIndex: 7 }) };
  expect(await ask('/probe/survey')).toBe('200 {"lastIndex":7}');
  state = { ...STARTING, survey: () => Promise.reject(new Error('EIO')) };
  expect(await ask('/probe/survey')).toBe('503 failed to read the volume: Error: EIO');
});

test('once the member runs, it serves the remaining paths', async () => {
  state = RUNNING;
  expect(await ask('/probe/startup')).toBe('200 ok');
  expect(await ask('/probe/ready?verbose')).toBe('200 ok');
  expect(await ask('/probe/discovery')).toBe('200 {"state":"decided"}');
  expect(await ask('/metrics')).toBe('200 from the member');
});

test('a member that is not ready is still live and started', async () => {
  state = { ...RUNNING, readyProblem: 'the member is a learner' };
  expect(await ask('/probe/live')).toBe('200 ok');
  expect(await ask('/probe/startup')).toBe('200 ok');
  expect(await ask('/probe/ready')).toBe('500 the member is a learner');
});
