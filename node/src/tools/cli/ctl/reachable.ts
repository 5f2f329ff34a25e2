// Fails fast if no server is reachable. Otherwise a watch would wait forever, and other commands
// longer than users do.
import { StatusError } from '../../../foundation/client/index.ts';

const NOT_CONNECTED = 'No connection established';

/**
 * Returns the result of `work`, unless no endpoint is reachable in time.
 * @param connect resolves when an endpoint is reached
 * @throws StatusError listing each endpoint and why it is unreachable
 */
export async function whileReachable<T>(
  connect: (timeoutMs: number) => Promise<unknown>,
  work: Promise<T>,
  withinMs: number,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const unreachable = new Promise<never>((_, reject) => {
    // Most commands finish before the timer fires, which saves the extra request.
    timer = setTimeout(() => {
      connect(withinMs / 2).catch((error: unknown) =>
        isNotConnected(error) ? reject(error as Error) : undefined,
      );
    }, withinMs / 2);
  });
  try {
    return await Promise.race([work, unreachable]);
  } finally {
    clearTimeout(timer);
  }
}

export function isNotConnected(error: unknown): boolean {
  return error instanceof StatusError && error.message.startsWith(NOT_CONNECTED);
}
