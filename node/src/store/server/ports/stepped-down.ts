// Sends the clients of a cluster that has stepped down to its successor. Operators and the archiver
// can still query it.
import { crc32c, pause, type CallContext, type Clock } from '../../../foundation/base/index.ts';
import type { Registration } from '../../api/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { AuthService } from '../../../foundation/wire/gen/rpc.ts';
import { neverSent } from '../member/proposals.ts';
import { comesBack, knownClientOf } from './known-clients.ts';
import { Returns } from './returns.ts';

const DATA_SERVICES = /^\/(etcdserverpb\.(KV|Watch|Lease)\/|v3(lock|election)pb\.)/;
/** A call that comes back more often has not found the successor. */
const PROMPT_REJECTIONS = 2;
/** The Go client gives up after 100 attempts, which must outlast the promotion. */
const REJECTION_DELAY_MS = 500;

/**
 * A token is valid only where it was issued. The Go client sends its calls to the endpoints in turn,
 * so it could log in here and call the successor for ever.
 */
export const belongsToSuccessor = (call: CallContext): boolean =>
  DATA_SERVICES.test(call.path) ||
  (call.path === AuthService.authenticate.path && knownClientOf(call) !== 'binnacle');

export class SteppedDown {
  /** Takes this member out of a client's endpoints for a moment. */
  sendAway: ((remoteAddress: string) => void) | undefined = undefined;
  private readonly clock: Clock;
  private readonly returns: Returns;
  private forgottenAtMs = 0;

  constructor(clock: Clock) {
    this.clock = clock;
    this.returns = new Returns(clock);
  }

  async reject(
    { kind, method }: Registration,
    call: CallContext,
    request: unknown,
  ): Promise<never> {
    if (!comesBack(call)) throw neverSent();
    // The Go client logs in before it opens a stream. With one endpoint for each cluster, all logins
    // would go to the successor and all streams here.
    if (kind === 'bidiStream' && knownClientOf(call) === 'go' && call.header('token'))
      this.sendAway?.(call.remoteAddress);
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.forgottenAtMs > REJECTION_DELAY_MS) {
      this.forgottenAtMs = nowMs;
      this.returns.forgetEnded();
    }
    const content = kind === 'unary' ? crc32c(0, encode(method.request, request)) : '';
    const attempts = this.returns.arrived(`${call.remoteAddress}${call.path} ${content}`);
    if (attempts.count > PROMPT_REJECTIONS) {
      // The call may be held by each of the other members before it comes back.
      attempts.endMs = nowMs + 5 * REJECTION_DELAY_MS;
      await pause(this.clock, REJECTION_DELAY_MS);
    }
    throw neverSent();
  }
}
