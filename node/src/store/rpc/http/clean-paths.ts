// Clients that join a base URL with a trailing slash to a path request `//v3/kv/range`. etcd
// redirects such paths through Go's ServeMux, and so does this.
import type { HttpHandler } from './exchange.ts';

/** Wraps `handler`, redirecting non-canonical paths. */
export function withCleanPaths(handler: HttpHandler): HttpHandler {
  return (request, responder) => {
    const [, path = '', query = ''] = /^([^?]*)(.*)$/s.exec(request.url) ?? [];
    const clean = cleanPath(path);
    if (clean === path) return handler(request, responder);
    const location = clean + query;
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    const headers = {
      Location: location,
      ...(isRead && { 'Content-Type': 'text/plain; charset=utf-8' }),
    };
    responder.respond(307, headers, isRead ? `Temporary Redirect: ${location}\n` : '');
    return undefined;
  };
}

/** Resolves empty, `.` and `..` segments, keeping a trailing slash. */
export function cleanPath(path: string): string {
  if (!/\/\/|\/\.{1,2}(?:\/|$)/.test(path)) return path === '/v3' ? '/v3/' : path;
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  const clean = `/${parts.join('/')}`;
  return path.endsWith('/') && clean !== '/' ? `${clean}/` : clean;
}
