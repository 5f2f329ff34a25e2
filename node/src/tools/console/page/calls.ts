// Calls to the console's server. Each has a name and parameters, and returns one or more lines of
// JSON.
import type { Problem } from '../messages.ts';

export class CallError extends Error {
  readonly problem: Problem;
  readonly atMs = Date.now();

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

/** Any other error is that of a lost connection. */
export const problemOf = (error: unknown): Problem =>
  error instanceof CallError
    ? error.problem
    : {
        kind: 'quorum',
        message: 'The console is not responding.',
        advice: 'It may have been stopped. Start it again, and open its new URL: binnacle console',
      };

export async function* lines<Line>(
  name: string,
  parameters: object,
  options: CallOptions = {},
): AsyncGenerator<Line, void, void> {
  try {
    const response = await request(name, parameters, options);
    let rest = '';
    for await (const text of response.body!.pipeThrough(new TextDecoderStream())) {
      const parts = text.split('\n');
      parts[0] = rest + parts[0];
      rest = parts.pop()!;
      for (const part of parts) yield checked<Line>(part);
    }
  } catch (error) {
    throw new CallError(problemOf(error));
  }
}

/**
 * For calls that return a single line.
 * @throws CallError
 */
export async function call<Result>(
  name: string,
  parameters: object = {},
  options: CallOptions = {},
): Promise<Result> {
  let result: Result | undefined;
  // Reading to the end keeps the connection usable.
  for await (result of lines<Result>(name, parameters, options));
  if (result === undefined) throw new CallError(problemOf(undefined));
  return result;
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

/** @throws CallError if the line reports a problem */
export function checked<Line>(text: string): Line {
  const value = JSON.parse(text) as Line | { problem: Problem };
  if (typeof value === 'object' && value !== null && 'problem' in value)
    throw new CallError(value.problem);
  return value;
}
