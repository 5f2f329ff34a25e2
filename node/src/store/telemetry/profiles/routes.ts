// Routes /debug/pprof/ (--enable-pprof). The profiler is loaded on demand, so it costs nothing
// until then.
import type { Clock, Logger } from '../../../foundation/base/index.ts';
import type { HttpHandler } from '../../rpc/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';

const PREFIX = '/debug/pprof';

/** Call early, because the heap profile covers only later allocations. */
export async function prepareProfiles(config: ServerConfig, logger: Logger): Promise<void> {
  if (!config.enablePprof) return;
  const { openThreads } = await import('./pages.ts');
  await openThreads();
  logger.info('serving profiles', { path: PREFIX });
}

/**
 * Adds the profile routes to `handler` if they are enabled. As in etcd, --log-level=debug also
 * enables them.
 */
export function withProfiles(
  handler: HttpHandler,
  { enablePprof, logLevel }: ServerConfig,
  clock: Clock,
): HttpHandler {
  if (!enablePprof && logLevel !== 'debug') return handler;
  return async (request, responder) => {
    const { url } = request;
    const isProfile = url.startsWith(PREFIX) && ['', '/', '?'].includes(url.charAt(PREFIX.length));
    if (!isProfile) return handler(request, responder);
    const { serveProfiles } = await import('./pages.ts');
    return serveProfiles(request, responder, clock);
  };
}
