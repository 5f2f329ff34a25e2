import { Readable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import type { HandlerResult, ResponseStream } from '../../foundation/base/index.ts';
import { KVService, WatchService } from '../../foundation/wire/gen/rpc.ts';
import type { Method } from '../../foundation/wire/index.ts';
import { interceptMethod, type Interceptor, type CallObserver } from './interceptor.ts';
import { bidi, unary } from './registration.ts';
import { FakeCall } from './testing/fake-call.ts';

/** Interceptors do not look into messages, so these methods carry any value. */
const PUT: Method<unknown, unknown> & { kind: 'unary' } = KVService.put;
const WATCH: Method<unknown, unknown> & { kind: 'bidiStream' } = WatchService.watch;

const responsesTo = (seen: unknown[]): ResponseStream<unknown> => ({
  send: (message) => seen.push(['client', message]) > 0,
  drained: async () => {},
  end: () => void seen.push('end'),
});

type Handler = () => HandlerResult<unknown>;

/** Returns what an observer sees of one call to `handler`, and what the client receives. */
async function heard(handler: Handler, admit: (one: CallObserver) => ReturnType<Interceptor>) {
  const notes: unknown[] = [];
  const observer: CallObserver = {
    completed: (response) => void notes.push(['answered', response]),
    failed: (error) => void notes.push(['failed', String(error)]),
  };
  const method = interceptMethod(unary(PUT, handler), (_, request) => {
    notes.push(['begins', request]);
    return admit(observer);
  });
  const run = async () => method.kind === 'unary' && method.handler('request', new FakeCall());
  const told = await run().catch(String);
  return [...notes, told];
}

const atOnce = (observer: CallObserver) => observer;
const later = (observer: CallObserver) => Promise.resolve(observer);

function fail(): never {
  throw new Error('no');
}

test.each<[string, Handler]>([
  ['at once', () => 'yes'],
  ['by a promise', async () => 'yes'],
])('a call that succeeds %s is observed to its end', async (_, handler) => {
  const expected = [['begins', 'request'], ['answered', 'yes'], 'yes'];
  expect(await heard(handler, atOnce)).toEqual(expected);
  expect(await heard(handler, later)).toEqual(expected);
});

test.each<[string, Handler]>([
  ['at once', fail],
  ['by a promise', async () => fail()],
])('a call that fails %s is observed to its end', async (_, handler) => {
  const expected = [['begins', 'request'], ['failed', 'Error: no'], 'Error: no'];
  expect(await heard(handler, atOnce)).toEqual(expected);
  expect(await heard(handler, later)).toEqual(expected);
});

test('a rejected call never reaches its handler', async () => {
  const respond = () => 'yes';
  const refused = [['begins', 'request'], 'Error: no'];
  expect(await heard(respond, fail)).toEqual(refused);
  expect(await heard(respond, async () => fail())).toEqual(refused);
});

test('streamed requests are observed before the handler, and the observer can fail the call', async () => {
  const seen: unknown[] = [];
  const stream = bidi(WATCH, async (requests) => {
    for await (const request of requests) seen.push(['handler', request]);
  });
  const method = interceptMethod(stream, () => ({
    requested(request) {
      seen.push(['observer', request]);
      if (request === 2) throw new Error('one too many');
    },
    completed: () => void seen.push('answered'),
    failed: (error) => void seen.push(String(error)),
  }));
  async function run(...all: number[]): Promise<unknown[]> {
    async function* requests() {
      yield* all;
    }
    if (method.kind === 'bidiStream')
      await method.handler(requests(), new FakeCall(), responsesTo([])).catch(() => {});
    return seen.splice(0);
  }
  expect(await run(1)).toEqual([['observer', 1], ['handler', 1], 'answered']);
  expect(await run(1, 2, 3)).toEqual([
    ['observer', 1],
    ['handler', 1],
    ['observer', 2],
    'Error: one too many',
  ]);
});

describe('an observer that returns a promise', () => {
  const handlers: [string, Handler, Handler][] = [
    ['at once', () => 'yes', fail],
    ['by a promise', async () => 'yes', async () => fail()],
  ];

  /** Returns the client's result after the observer finishes, and whether it arrived earlier. */
  async function toldBehind(handler: Handler, end: (done: PromiseWithResolvers<void>) => void) {
    const done = Promise.withResolvers<void>();
    const observer = { completed: () => done.promise, failed: () => done.promise };
    const method = interceptMethod(unary(PUT, handler), () => observer);
    let told: unknown;
    const run = async () => method.kind === 'unary' && method.handler('request', new FakeCall());
    const ended = run()
      .catch(String)
      .then((one) => (told = one));
    await new Promise((resolve) => setImmediate(resolve));
    expect(told).toBeUndefined();
    end(done);
    return ended;
  }

  test.each(handlers)('delays a result produced %s', async (_, responding, failing) => {
    expect(await toldBehind(responding, ({ resolve }) => resolve())).toBe('yes');
    expect(await toldBehind(failing, ({ resolve }) => resolve())).toBe('Error: no');
  });

  test.each(handlers)('can fail a result produced %s', async (_, responding, failing) => {
    const refuse = ({ reject }: PromiseWithResolvers<void>) => reject(new Error('not written'));
    expect(await toldBehind(responding, refuse)).toBe('Error: not written');
    expect(await toldBehind(failing, refuse)).toBe('Error: not written');
  });
});

test('streamed responses are observed as they are sent', async () => {
  const seen: unknown[] = [];
  const stream = bidi(WATCH, async (_requests, _call, responses) => {
    responses.send('first');
    responses.end();
  });
  const method = interceptMethod(stream, () => ({
    responded: (response) => void seen.push(['observer', response]),
    completed: () => void seen.push('answered'),
    failed: () => {},
  }));
  if (method.kind === 'bidiStream')
    await method.handler(Readable.from([]), new FakeCall(), responsesTo(seen));
  expect(seen).toEqual([['observer', 'first'], ['client', 'first'], 'end', 'answered']);
});
