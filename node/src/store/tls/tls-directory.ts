// A directory with tls.crt, tls.key and ca.crt, as mounted from a kubernetes.io/tls Secret. The
// files may appear later.
import { join } from 'node:path';
import { messageOf } from '../../foundation/base/index.ts';
import type { Logger } from '../../foundation/base/logger.ts';
import { TlsFiles, type TlsFilesOptions } from './tls-files.ts';

const POLL_INTERVAL_MS = 500;

export type TlsDirectoryOptions = Pick<
  TlsFilesOptions,
  'settings' | 'check' | 'allowsTrustAlone' | 'pollIntervalMs'
>;

export class TlsDirectory {
  readonly path: string;
  private readonly options: TlsDirectoryOptions;
  private readonly logger: Logger;
  private readonly listeners = new Set<() => void>();
  private timer: ReturnType<typeof setInterval> | undefined;
  /**
   * Undefined until a complete set has loaded. If the files later become invalid or disappear, the
   * last set stays in use.
   */
  current: TlsFiles | undefined;
  /** Why there are no certificates yet, or '' if there are. */
  problem = '';

  /** Loads immediately, and polls until there is a complete set. */
  constructor(path: string, options: TlsDirectoryOptions, logger: Logger) {
    this.path = path;
    this.options = options;
    this.logger = logger;
    this.load();
    if (this.current !== undefined) return;
    this.timer = setInterval(() => this.load(), options.pollIntervalMs ?? POLL_INTERVAL_MS);
    this.timer.unref();
  }

  /** Calls `listener` after the first load and each reload. Returns an unsubscribe function. */
  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  close(): void {
    clearInterval(this.timer);
    this.current?.close();
    this.listeners.clear();
  }

  private load(): void {
    const paths = {
      certFile: join(this.path, 'tls.crt'),
      keyFile: join(this.path, 'tls.key'),
      trustedCaFile: join(this.path, 'ca.crt'),
    };
    try {
      this.current = new TlsFiles({ ...paths, ...this.options }, this.logger);
    } catch (error) {
      // A partially replaced pair will be complete at the next poll.
      this.problem = messageOf(error);
      return;
    }
    this.problem = '';
    clearInterval(this.timer);
    this.current.onReload(() => this.notify());
    this.notify();
  }

  private notify(): void {
    for (const listener of this.listeners) listener();
  }
}
