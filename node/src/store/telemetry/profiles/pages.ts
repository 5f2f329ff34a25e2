// The pages under /debug/pprof/ (Go: net/http/pprof). Loaded only if profiling is used.
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Clock } from '../../../foundation/base/index.ts';
import type { HttpRequest, HttpResponder } from '../../rpc/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { Profile } from '../../../foundation/wire/gen/profile.ts';
import { cpuProfile } from './cpu-profile.ts';
import { heapProfile, startHeapSamples } from './heap-profile.ts';
import { inspectThreads, type InspectedThread } from './threads.ts';

const DEFAULT_SECONDS = 30;
/** Idle connections are closed after five minutes. */
const MAX_SECONDS = 270;
const NOT_SNIFFED = { 'X-Content-Type-Options': 'nosniff' } as const;

const compress = promisify(gzip);

/** A process has one heap profile, which starts on first use. */
let opened: Promise<() => InspectedThread[]> | undefined;
let isSamplingCpu = false;

/** Starts sampling allocations. */
export function openThreads(): Promise<InspectedThread[]> {
  return (opened ??= inspectThreads(startHeapSamples)).then((list) => list());
}

/** Serves a request for `/debug/pprof` or a path under it. */
export async function serveProfiles(
  request: HttpRequest,
  responder: HttpResponder,
  clock: Clock,
): Promise<void> {
  const [path = '', search = ''] = request.url.split('?', 2);
  const query = new URLSearchParams(search);
  const name = path.replace(/^\/debug\/pprof\/?/, '');
  if (!path.startsWith('/debug/pprof/'))
    responder.respond(301, { ...NOT_SNIFFED, Location: '/debug/pprof/' }, '');
  else if (name === '')
    responder.respond(200, { ...NOT_SNIFFED, 'Content-Type': 'text/html; charset=utf-8' }, INDEX);
  else if (name === 'profile') await serveCpu(query, responder, clock);
  else if (name === 'heap') await serveHeap(query, responder, clock);
  else
    sendError(
      responder,
      404,
      `unknown profile ${JSON.stringify(name)}: the available profiles are /debug/pprof/profile (CPU) and /debug/pprof/heap`,
    );
}

async function serveCpu(
  query: URLSearchParams,
  responder: HttpResponder,
  clock: Clock,
): Promise<void> {
  const seconds = Number.parseInt(query.get('seconds') ?? '', 10);
  const duration = seconds > 0 ? seconds : DEFAULT_SECONDS;
  if (duration > MAX_SECONDS) {
    sendError(
      responder,
      400,
      `the profile duration must be at most ${MAX_SECONDS} seconds, not ${duration}`,
    );
    return;
  }
  if (isSamplingCpu) {
    sendError(responder, 500, 'another CPU profile is being recorded; retry when it has finished');
    return;
  }
  isSamplingCpu = true;
  try {
    const all = await openThreads();
    const wait = () => waitFor(duration * 1000, responder, clock);
    await send('profile', await cpuProfile(all, wait), responder, clock);
  } finally {
    isSamplingCpu = false;
  }
}

async function serveHeap(
  query: URLSearchParams,
  responder: HttpResponder,
  clock: Clock,
): Promise<void> {
  if (query.has('seconds')) {
    sendError(responder, 400, 'a heap profile shows one moment; remove the "seconds" parameter');
    return;
  }
  const all = await openThreads();
  await send('heap', await heapProfile(all), responder, clock);
}

/** Resolves early if the client disconnects. */
function waitFor(ms: number, responder: HttpResponder, clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.after(ms, resolve);
    responder.onClose(() => {
      timer.cancel();
      resolve();
    });
  });
}

async function send(
  name: string,
  profile: Profile,
  responder: HttpResponder,
  clock: Clock,
): Promise<void> {
  profile.timeNanos = BigInt(clock.wallMs()) * 1_000_000n;
  const headers = {
    ...NOT_SNIFFED,
    'Content-Type': 'application/octet-stream',
    'Content-Disposition': `attachment; filename="${name}"`,
  };
  responder.respond(200, headers, await compress(encode(Profile, profile)));
}

function sendError(responder: HttpResponder, status: number, reason: string): void {
  const headers = { ...NOT_SNIFFED, 'Content-Type': 'text/plain; charset=utf-8' };
  responder.respond(status, { ...headers, 'X-Go-Pprof': '1' }, `${reason}\n`);
}

const INDEX = `<!DOCTYPE html>
<html lang="en">
<title>/debug/pprof/</title>
<h1>/debug/pprof/</h1>
<p>Profiles of this process for <code>go tool pprof URL</code>. Samples are labelled with their <code>thread</code>.</p>
<dl>
<dt><a href="profile?seconds=${DEFAULT_SECONDS}">profile</a></dt>
<dd>CPU time spent in JavaScript, V8 and blocking system calls, sampled for <code>seconds</code>.</dd>
<dt><a href="heap">heap</a></dt>
<dd>The functions that allocated the live objects in V8's heaps. A full garbage collection runs first, which briefly delays requests.
Buffers are stored outside these heaps; <a href="/debug/vars">/debug/vars</a> reports their size.</dd>
</dl>
</html>
`;
