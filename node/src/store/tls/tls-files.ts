// Reloads certificates when their files change. New connections use the latest valid set, and
// existing ones are unaffected.
import type { X509Certificate } from 'node:crypto';
import type { SecureContext } from 'node:tls';
import type { Logger } from '../../foundation/base/logger.ts';
import { atNextPeriod } from '../../foundation/base/period.ts';
import type { Timer } from '../../foundation/base/world.ts';
import { backgroundClock } from '../../foundation/platform/real-clock.ts';
import type { Credentials } from '../../foundation/platform/x509/trial.ts';
import {
  contextsFrom,
  pathsOf,
  signatureOf,
  summaryOf,
  trustedCasOf,
  type TlsContents,
  type TlsContexts,
  type TlsPaths,
  type TlsSummary,
} from './tls-material.ts';
import { parseTlsSettings, type TlsSettings } from '../server-flags/index.ts';
import { readPemFileSync, type FileKind } from '../../foundation/platform/user-files.ts';

const POLL_INTERVAL_MS = 2_000;
/** A change is loaded when a second poll, this much later, finds the same files. */
const CONFIRM_INTERVAL_MS = 500;

export interface TlsFilesOptions extends TlsPaths {
  readonly settings?: TlsSettings | undefined;
  /**
   * Called with the trusted CAs before a set of files is used.
   * @throws Error to reject it
   */
  readonly check?: (trusted: readonly X509Certificate[]) => void;
  /**
   * Whether an empty certificate and key keep the loaded ones, so that only the CAs are reloaded.
   */
  readonly allowsTrustAlone?: boolean;
  /** For tests. */
  readonly pollIntervalMs?: number | undefined;
}

export class TlsFiles {
  private readonly options: TlsFilesOptions;
  private readonly logger: Logger;
  private readonly settings: TlsSettings;
  private readonly paths: readonly string[];
  private timer: Timer | undefined;
  private readonly listeners = new Set<() => void>();
  private contexts: TlsContexts;
  /** The file signature that was last loaded or rejected. */
  private settled = '';
  private lastSeen = '';
  private contents: TlsContents;
  /** Consecutive polls that found a file missing. */
  private missing = 0;
  private closed = false;

  /**
   * @throws Error if the files are missing or invalid, because there is no earlier set to fall back
   * on
   */
  constructor(options: TlsFilesOptions, logger: Logger) {
    this.options = options;
    this.logger = logger;
    this.settings = options.settings ?? parseTlsSettings('', '', []);
    this.paths = pathsOf(options);
    this.contents = this.read();
    this.contexts = this.contextsOf(this.contents);
    this.schedulePoll();
  }

  /**
   * The context for incoming connections. Call it for each connection to get the latest
   * certificates.
   */
  secureContext(): SecureContext {
    return this.contexts.server;
  }

  /** The context for outgoing connections. Uses clientCertFile if set, otherwise certFile. */
  clientContext(): SecureContext {
    return this.contexts.client;
  }

  /** Why the current crlFile rejects a presented certificate, or undefined if it does not. */
  revocationOf(shown: X509Certificate): string | undefined {
    return this.contexts.revocationOf?.(shown);
  }

  trustedCas(): X509Certificate[] {
    return trustedCasOf(this.options, this.contents);
  }

  /** The certificate, key and CAs that new connections use. */
  credentials(): Credentials {
    const { certFile, keyFile, trustedCaFile = '' } = this.options;
    const textOf = (path: string): string => this.contents.get(path)?.toString() ?? '';
    return { cert: textOf(certFile), key: textOf(keyFile), ca: textOf(trustedCaFile) };
  }

  /** Describes the certificates that new connections use. */
  summary(): TlsSummary {
    return summaryOf(this.options, this.contents);
  }

  /** Calls `listener` after each successful reload. Returns an unsubscribe function. */
  onReload(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Polls now, unless a poll is running or a change is waiting to be confirmed. */
  pollEarly(): void {
    if (this.closed || this.timer === undefined || !this.isSettled) return;
    this.timer.cancel();
    void this.poll();
  }

  close(): void {
    this.closed = true;
    this.timer?.cancel();
    this.listeners.clear();
  }

  private get isSettled(): boolean {
    return this.lastSeen === this.settled && this.settled !== '';
  }

  private schedulePoll(): void {
    const { pollIntervalMs } = this.options;
    const poll = (): void => void this.poll();
    this.timer = this.isSettled
      ? atNextPeriod(backgroundClock, pollIntervalMs ?? POLL_INTERVAL_MS, poll)
      : backgroundClock.after(pollIntervalMs ?? CONFIRM_INTERVAL_MS, poll);
  }

  private async poll(): Promise<void> {
    this.timer = undefined;
    try {
      await this.reloadIfChanged();
      this.missing = 0;
    } catch (error) {
      // A file can be briefly missing while it is replaced, so warn only the second time.
      if (++this.missing === 2) this.warn(error);
    } finally {
      if (!this.closed) this.schedulePoll();
    }
  }

  private async reloadIfChanged(): Promise<void> {
    const signature = await signatureOf(this.paths);
    const isStable = signature === this.lastSeen;
    this.lastSeen = signature;
    if (!isStable || signature === this.settled) return;
    const contents = this.withLoadedPair(this.read());
    if ((await signatureOf(this.paths)) !== signature) return; // changed while it was being read
    if (this.closed) return;
    this.settled = signature;
    if (!this.isNew(contents)) return;
    try {
      this.contexts = this.contextsOf(contents);
    } catch (error) {
      this.warn(error);
      return;
    }
    this.contents = contents;
    this.logger.info('reloaded certificates', { 'cert-file': this.options.certFile });
    for (const listener of this.listeners) listener();
  }

  private withLoadedPair(contents: TlsContents): TlsContents {
    const { certFile, keyFile, allowsTrustAlone = false } = this.options;
    const pair = [certFile, keyFile];
    if (!allowsTrustAlone || pair.some((path) => contents.get(path)?.length !== 0)) return contents;
    return new Map([...contents, ...[...this.contents].filter(([path]) => pair.includes(path))]);
  }

  private contextsOf(contents: TlsContents): TlsContexts {
    const contexts = contextsFrom(this.options, contents, this.settings);
    this.options.check?.(trustedCasOf(this.options, contents));
    return contexts;
  }

  /** Synchronous, so that the files are read together and belong to the same set. */
  private read(): TlsContents {
    return new Map(this.paths.map((path) => [path, readPemFileSync(path, this.kindOf(path))]));
  }

  private kindOf(path: string): FileKind {
    const { certFile, clientCertFile, trustedCaFile, crlFile } = this.options;
    if (path === crlFile) return 'revocation list';
    return [certFile, clientCertFile, trustedCaFile].includes(path) ? 'certificate' : 'key';
  }

  private isNew(contents: TlsContents): boolean {
    return [...contents].some(([path, now]) => this.contents.get(path)?.equals(now) !== true);
  }

  private warn(error: unknown): void {
    if (this.closed) return;
    this.logger.warn('failed to reload certificates; keeping the previous ones', {
      'cert-file': this.options.certFile,
      error,
    });
  }
}
