// The settings and services that all parts of one transport share.
import { AssertionError } from '../../foundation/base/assert.ts';
import { formatId, type LogFields, type MemberId } from '../../foundation/base/index.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import { identityHeaders, ROUTER_HEADER } from './headers.ts';
import { createPeerAgent } from './http-client.ts';
import { DIAL_TIMEOUT_MS, LINK_TIMEOUT_MS } from './limits.ts';
import { LogLimiter } from './log-limiter.ts';
import type { PeerTransportOptions } from './options.ts';
import { agentRequester } from './route-client.ts';

export type TransportContext = ReturnType<typeof newContext>;

export function newContext(options: PeerTransportOptions) {
  const { clock, logger, handlers, tls, memberId, metrics = {} } = options;
  const { dialTimeoutMs = DIAL_TIMEOUT_MS, linkTimeoutMs = LINK_TIMEOUT_MS } = options;
  const limiter = new LogLimiter(clock);
  const agent = createPeerAgent(tls, dialTimeoutMs);
  let isRemoved = false;
  return {
    ...options,
    tls,
    metrics,
    limiter,
    dialTimeoutMs,
    linkTimeoutMs,
    writeTimeoutMs: options.writeTimeoutMs ?? linkTimeoutMs,
    agent,
    requester: agentRequester(agent),
    headersFor: (to: MemberId): Record<string, string> => ({
      ...identityHeaders(options),
      'X-Raft-To': formatId(to),
      [ROUTER_HEADER]: '1',
    }),
    /** Whether a message is addressed to this member, and its sender has not been removed. */
    admits: ({ from, to }: Message): boolean => to === memberId && !handlers.isIdRemoved(from),
    /** Logs a warning that can recur many times a second. */
    warn(text: string, peer: MemberId, fields?: LogFields): void {
      limiter.log(`${text} ${peer}`, (suppressed) =>
        logger.warn(text, { 'remote-peer-id': formatId(peer), ...fields, suppressed }),
      );
    },
    selfRemoved(): void {
      if (isRemoved) return;
      isRemoved = true;
      logger.error('the member has been permanently removed from the cluster');
      clock.soon(() => handlers.selfRemoved?.());
    },
  };
}

/** Rethrows a failed assertion as an uncaught error: it is a local bug, not the peer's fault. */
export function escalate(error: unknown): void {
  if (!(error instanceof AssertionError)) return;
  queueMicrotask(() => {
    throw error;
  });
}
