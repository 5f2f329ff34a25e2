// Interceptors wrap method handlers to implement limits, auditing and tracing. They run before each
// call and can observe how it ends.
import {
  MessageBlock,
  type HandlerResult,
  type BidiStreamHandler,
  type CallContext,
  type RequestStream,
  type ResponseStream,
  type ServerStreamHandler,
  type UnaryHandler,
} from '../../foundation/base/index.ts';
import { EncodedMessage, releaseUnsent } from '../../foundation/wire/index.ts';
import type { Registration } from './registration.ts';

/**
 * Observes one call. The request's buffer may be reused by the time the call ends, so copy anything
 * needed later. If a method returns a promise, the call waits for it, and fails if it rejects.
 */
export interface CallObserver {
  /** Invokes a unary handler. Implement this to run the handler inside the observer's context. */
  within?(handler: Handler, request: unknown): HandlerResult<unknown>;
  /** Called for each streamed request before the handler receives it. Throw to fail the call. */
  requested?(request: unknown): Wait;
  /** Called for each streamed response except watch events. The message may already be encoded. */
  responded?(response: unknown): void;
  /** @param response undefined for streams */
  completed(response: unknown): Wait;
  failed(error: unknown): Wait;
}

type Wait = Promise<void> | void;

/**
 * Runs before the handler, which waits if a promise is returned. `request` is undefined for request
 * streams. Throw to reject the call.
 */
export type Interceptor = (
  call: CallContext,
  request: unknown,
) => CallObserver | undefined | Promise<CallObserver | undefined>;

export function interceptMethod(method: Registration, interceptor: Interceptor): Registration {
  switch (method.kind) {
    case 'unary':
      return { ...method, handler: interceptUnary(method.handler, interceptor) };
    case 'serverStream':
      return { ...method, handler: interceptServerStream(method.handler, interceptor) };
    case 'bidiStream':
      return { ...method, handler: interceptBidiStream(method.handler, interceptor) };
  }
}

type Handler = UnaryHandler<unknown, unknown>;

function interceptUnary(handler: Handler, interceptor: Interceptor): Handler {
  const run = (
    request: unknown,
    call: CallContext,
    observer: CallObserver | undefined,
  ): HandlerResult<unknown> => {
    if (observer === undefined) return handler(request, call);
    try {
      const reply =
        observer.within === undefined ? handler(request, call) : observer.within(handler, request);
      if (!(reply instanceof Promise)) return observeResponse(reply, observer);
      return reply.then(
        (response) => observeResponse(response, observer),
        (error: unknown) => observeError(error, observer),
      );
    } catch (error) {
      return observeError(error, observer);
    }
  };
  return (request, call) => {
    const observer = interceptor(call, request);
    if (!(observer instanceof Promise)) return run(request, call, observer);
    return observer.then((one) => run(request, call, one));
  };
}

function observeResponse(response: unknown, observer: CallObserver): HandlerResult<unknown> {
  const wait = observer.completed(response);
  return wait instanceof Promise ? responseAfter(wait, response) : response;
}

async function responseAfter(wait: Promise<void>, response: unknown): Promise<unknown> {
  try {
    await wait;
  } catch (error) {
    releaseUnsent(response);
    throw error;
  }
  return response;
}

export async function observeError(error: unknown, observer: CallObserver): Promise<never> {
  await observer.failed(error);
  throw error;
}

function interceptServerStream(
  handler: ServerStreamHandler<unknown, unknown>,
  interceptor: Interceptor,
): ServerStreamHandler<unknown, unknown> {
  return async (request, call, responses) => {
    const observer = await interceptor(call, request);
    await observeStream(
      () =>
        handler(
          request,
          call,
          observeResponses(responses, observer, () => true),
        ),
      observer,
    );
  };
}

function interceptBidiStream(
  handler: BidiStreamHandler<unknown, unknown>,
  interceptor: Interceptor,
): BidiStreamHandler<unknown, unknown> {
  return async (requests, call, responses) => {
    const observer = await interceptor(call, undefined);
    const observed = observer?.requested ? observeRequests(requests, observer) : requests;
    await observeStream(
      () => handler(observed, call, observeResponses(responses, observer, isNotEvent)),
      observer,
    );
  };
}

async function* observeRequests(
  requests: RequestStream<unknown>,
  observer: CallObserver,
): AsyncGenerator<unknown> {
  for await (const request of requests) {
    const wait = observer.requested?.(request);
    if (wait instanceof Promise) await wait;
    yield request;
  }
}

/** On bidirectional streams, only watch events are sent pre-encoded. */
const isNotEvent = (message: unknown): boolean =>
  !(message instanceof EncodedMessage || message instanceof MessageBlock);

function observeResponses(
  responses: ResponseStream<unknown>,
  observer: CallObserver | undefined,
  isObserved: (message: unknown) => boolean,
): ResponseStream<unknown> {
  if (observer?.responded === undefined) return responses;
  return {
    send(message) {
      if (isObserved(message)) observer.responded?.(message);
      return responses.send(message);
    },
    drained: () => responses.drained(),
    end: (status, message) => responses.end(status, message),
  };
}

async function observeStream(
  stream: () => Promise<void>,
  observer: CallObserver | undefined,
): Promise<void> {
  try {
    await stream();
  } catch (error) {
    await observer?.failed(error);
    throw error;
  }
  await observer?.completed(undefined);
}
