// Renews and rotates a running cluster's certificates. Members reload them automatically.
import { messageOf } from '../../foundation/base/index.ts';
import { rotateOnce, type RotationHost } from './rotation.ts';

const INTERVAL_MS = 3600 * 1000;
const RETRY_INTERVAL_MS = 1000;

export class Renewal {
  /** What is under way or has failed, or ''. */
  pending = 'checking the certificates';
  private readonly host: RotationHost;
  private dueMs = 0;

  constructor(host: RotationHost) {
    this.host = host;
  }

  checkSoon(): void {
    this.dueMs = 0;
  }

  /** Resolves with whether a rotation is under way, in which the clients' files change too. */
  async poll(): Promise<boolean> {
    if (Date.now() < this.dueMs) return false;
    try {
      this.pending = (await rotateOnce(this.host)) ?? '';
      if (this.pending === '') this.dueMs = Date.now() + INTERVAL_MS;
      return this.pending !== '';
    } catch (error) {
      if (messageOf(error) !== this.pending) this.host.notices.error(messageOf(error));
      this.pending = messageOf(error);
      this.dueMs = Date.now() + RETRY_INTERVAL_MS;
      return false;
    }
  }
}
