// Loads --audit-policy-file and reloads it when it changes. An invalid file leaves the current
// policy in place.
import { stat } from 'node:fs/promises';
import {
  codeOf,
  messageOf,
  type Clock,
  type Logger,
  type Timer,
} from '../../../foundation/base/index.ts';
import { parseAuditPolicy } from '../../server-flags/audit-policy.ts';
import { readTextFile } from '../../../foundation/platform/user-files.ts';
import { Policy } from './policy.ts';

/** The same interval as for certificates. */
const POLL_INTERVAL_MS = 500;

export interface PolicyFileOptions {
  readonly path: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onChange: (text: string) => void;
}

export class PolicyFile {
  current: Policy;
  private readonly options: PolicyFileOptions;
  private text: string;
  private seen: string;
  private timer: Timer | undefined;
  private isClosed = false;
  private failedReads = 0;

  private constructor(options: PolicyFileOptions, text: string) {
    this.options = options;
    this.text = this.seen = text;
    this.current = new Policy(parseAuditPolicy(text, options.path));
    this.pollLater();
  }

  /** @throws Error that describes the problem and its location */
  static async open(options: PolicyFileOptions): Promise<PolicyFile> {
    const text = await readTextFile(options.path, 'policy').catch((error: unknown) => {
      throw new Error(`cannot read --audit-policy-file: ${messageOf(error)}`, { cause: error });
    });
    return new PolicyFile(options, text);
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
  }

  private pollLater(): void {
    if (this.isClosed) return;
    this.timer = this.options.clock.after(POLL_INTERVAL_MS, () => {
      void this.poll().finally(() => this.pollLater());
    });
  }

  /**
   * Content that cannot be decoded is reported once, at the second attempt: the first may have seen
   * a partial write.
   */
  private async read(): Promise<string | undefined> {
    const { path, logger } = this.options;
    try {
      if (!(await stat(path)).isFile()) return undefined; // a pipe can be read only once
      const text = await readTextFile(path, 'policy');
      this.failedReads = 0;
      return text;
    } catch (error) {
      if (codeOf(error) === undefined && ++this.failedReads === 2)
        logger.error('invalid audit policy; keeping the previous one', { path, error });
      return undefined;
    }
  }

  /** The file may be partially written, so two consecutive reads must match. */
  private async poll(): Promise<void> {
    const { path, logger, onChange } = this.options;
    const text = await this.read();
    const isSettled = text === this.seen;
    if (text === undefined || this.isClosed) return;
    this.seen = text;
    if (!isSettled || text === this.text) return;
    this.text = text;
    try {
      this.current = new Policy(parseAuditPolicy(text, path));
    } catch (error) {
      logger.error('invalid audit policy; keeping the previous one', { path, error });
      return;
    }
    logger.info('reloaded the audit policy', { path });
    onChange(text);
  }
}
