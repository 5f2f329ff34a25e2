// Calls to the console's server. Each has a name and parameters, and returns one or more lines of
// JSON.
import type { Problem } from '../messages.ts';

export class CallError extends Error {
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.message);
    this.problem = problem;
  }
}

export interface CallOptions {
  readonly signal?: AbortSignal;
  /** If set, the request is a POST. */
  readonly body?: BodyInit;
}

/**
 * Ends silently if aborted.
 * @throws CallError
 */
export async function* lines<Line>(
  name: string,
  parameters: object,
  options: CallOptions = {},
): AsyncGenerator<Line, void, void> {
  try {
    const response = await request(name, parameters, options);
    if (response.body === null) return;
    let rest = '';
    for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
      const parts = (rest + text).split('\n');
      rest = parts.pop() ?? '';
      for (const part of parts) yield checked<Line>(part);
    }
  } catch (error) {
    if (options.signal?.aborted) return;
    if (error instanceof CallError) throw error;
    throw consoleGone();
  }
}

export const consoleGone = (): CallError =>
  new CallError({
    kind: 'other',
    message: 'The console is not responding.',
    advice: 'It may have been stopped. Start it again: binnacle console',
  });

/**
 * For calls that return a single line.
 * @throws CallError
 */
export async function call<Result>(
  name: string,
  parameters: object = {},
  options: CallOptions = {},
): Promise<Result> {
  for await (const response of lines<Result>(name, parameters, options)) return response;
  throw new CallError({ kind: 'other', message: 'The console returned an empty response.' });
}

export function request(
  name: string,
  parameters: object,
  { signal, body }: CallOptions = {},
): Promise<Response> {
  // JSON escapes lone surrogates, which a URL could not contain otherwise.
  const query = encodeURIComponent(JSON.stringify(parameters));
  return fetch(`api/${name}?${query}`, {
    ...(signal !== undefined && { signal }),
    ...(body !== undefined && { method: 'POST', body }),
  });
}

function checked<Line>(text: string): Line {
  const value = JSON.parse(text) as Line | { problem: Problem };
  if (typeof value === 'object' && value !== null && 'problem' in value)
    throw new CallError(value.problem);
  return value;
}
