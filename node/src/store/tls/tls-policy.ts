// Loads the TLS policy and certificates from --tls-dir, and reloads them while the member runs.
//
//   <tls-dir>/policy.json                       accepted connections, and the scheme to advertise
//   <tls-dir>/policy-copy.json                  optional; a change applies once both files have it
//   <tls-dir>/server/{tls.crt,tls.key,ca.crt}   for clients
//   <tls-dir>/peer/{tls.crt,tls.key,ca.crt}     for peers
//
// The kubelet updates such a directory by swapping one symbolic link. Incomplete or inconsistent
// files are not loaded, and the previous policy and certificates stay active.
import type { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { messageOf, codeOf } from '../../foundation/base/index.ts';
import type { Clock, Logger, Timer } from '../../foundation/base/index.ts';
import {
  POLICY_COPY_FILE,
  POLICY_FILE,
  mergeRetirements,
  readTlsPolicies,
  samePolicy,
  type TlsPolicy,
} from '../server-flags/tls-policy.ts';
import type { TlsSettings } from '../server-flags/index.ts';
import { caIdOf, fingerprintOf } from '../../foundation/pki/index.ts';
import { realClock, readTextFile } from '../../foundation/platform/index.ts';
import { TlsConnections } from './connections.ts';
import { OutdatedClients } from './outdated-clients.ts';
import { TlsDirectory } from './tls-directory.ts';

/** A change is loaded once two consecutive polls read the same content. */
const POLL_INTERVAL_MS = 500;
const WAIT_LOG_INTERVAL_MS = 10_000;

export interface LiveTlsOptions {
  readonly directory: string;
  readonly settings?: TlsSettings | undefined;
  /** What creates the policy and certificates. Logged while the member waits for them. */
  readonly madeBy?: string | undefined;
  /** For tests. */
  readonly pollIntervalMs?: number | undefined;
}

export class LiveTls {
  /** Certificates for clients. */
  readonly server: TlsDirectory;
  /** Certificates for peers. */
  readonly peer: TlsDirectory;
  readonly connections: Readonly<Record<'server' | 'peer', TlsConnections>>;
  readonly clients: OutdatedClients;
  private readonly directory: string;
  private readonly path: string;
  private retirements = mergeRetirements([]);
  private readonly madeBy: string;
  private readonly logger: Logger;
  private readonly clock: Clock = realClock;
  private readonly pollIntervalMs: number;
  private timer: Timer;
  private readonly listeners = new Set<(policy: TlsPolicy) => void>();
  private policy: TlsPolicy | undefined;
  /** The newest policy read. It becomes active once its certificates are loaded. */
  private wanted: TlsPolicy | undefined;
  private lastSeen: string | undefined;
  /** The text that was last accepted or rejected. */
  private settled: string | undefined;
  private closed = false;
  private warnedOf = '';

  /** Loads whatever exists now. Use waitUntilReady to wait for the rest. */
  constructor(options: LiveTlsOptions, logger: Logger) {
    const { directory, settings, pollIntervalMs } = options;
    this.pollIntervalMs = pollIntervalMs ?? POLL_INTERVAL_MS;
    this.directory = directory;
    this.path = join(directory, POLICY_FILE);
    this.madeBy = options.madeBy ?? `the program that populates ${directory}`;
    this.logger = logger;
    const connections = () => new TlsConnections(this.clock, logger);
    this.connections = { server: connections(), peer: connections() };
    this.clients = new OutdatedClients(this.connections.server, this.clock);
    this.load();
    const sides = { settings, pollIntervalMs, check: this.checkTrust, allowsTrustAlone: true };
    this.server = new TlsDirectory(join(directory, 'server'), sides, logger);
    this.peer = new TlsDirectory(join(directory, 'peer'), sides, logger);
    for (const side of ['server', 'peer'] as const) {
      const apply = (): void => {
        this.connections[side].trust(this[side].current?.trustedCas() ?? []);
        this.enforce();
      };
      this[side].onChange(apply);
      apply();
    }
    this.timer = this.pollLater();
  }

  /** The active policy. Undefined until waitUntilReady resolves. */
  get current(): TlsPolicy | undefined {
    return this.policy;
  }

  /** Describes what is missing, for logs and probes. Undefined once a policy is active. */
  get waitingFor(): string | undefined {
    if (this.policy !== undefined) return undefined;
    const missing = this.wanted === undefined ? this.path : this.missingFor(this.wanted);
    return `${missing} (created by ${this.madeBy})`;
  }

  /**
   * Calls `listener` whenever a new policy becomes active. Returns a function that unsubscribes.
   */
  onChange(listener: (policy: TlsPolicy) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /**
   * Resolves once a policy is active and its certificates are loaded. Logs what is missing every 10
   * s.
   */
  async waitUntilReady(logger: Logger = this.logger): Promise<TlsPolicy> {
    if (this.policy !== undefined) return this.policy;
    let timer: Timer | undefined;
    const log = (): void => {
      logger.info('waiting for the TLS policy and certificates', { missing: this.waitingFor });
      timer = this.clock.after(WAIT_LOG_INTERVAL_MS, log);
    };
    log();
    const active = Promise.withResolvers<TlsPolicy>();
    const policy = await active.promise.finally(this.onChange(active.resolve));
    timer?.cancel();
    return policy;
  }

  close(): void {
    this.closed = true;
    this.timer.cancel();
    this.listeners.clear();
    this.server.close();
    this.peer.close();
  }

  private readonly checkTrust = (trusted: readonly X509Certificate[]): void => {
    try {
      this.readPolicies(); // a reinstatement can arrive together with the files
    } catch {
      // The next poll reports it.
    }
    const { retiredCas } = this.retirements;
    const retired = trusted.find(
      (ca) => retiredCas.includes(caIdOf(ca)) || retiredCas.includes(fingerprintOf(ca)),
    );
    if (retired !== undefined)
      throw new Error(
        `ca.crt contains CA ${fingerprintOf(retired).slice(0, 8)}, which a rotation has replaced; the reconciler reissues the certificates`,
      );
  };

  private pollLater(): Timer {
    return this.clock.after(this.pollIntervalMs, () => {
      void this.poll().then(() => {
        if (!this.closed) this.timer = this.pollLater();
      });
    });
  }

  private async poll(): Promise<void> {
    this.clients.askIfDue();
    const read = (name: string) =>
      readTextFile(join(this.directory, name), 'policy').catch(messageOf);
    const text = (await Promise.all([POLICY_FILE, POLICY_COPY_FILE].map(read))).join();
    const isStable = text === this.lastSeen;
    this.lastSeen = text;
    if (this.closed || !isStable || text === this.settled) return;
    this.settled = text;
    this.load();
    this.enforce();
  }

  private readPolicies(): [TlsPolicy, ...TlsPolicy[]] {
    const copies = readTlsPolicies(this.directory);
    this.retirements = mergeRetirements([this.retirements, ...copies]);
    return copies;
  }

  private load(): void {
    try {
      const copies = this.readPolicies();
      const [{ accept, advertise }] = copies;
      this.clients.announce(copies[0]);
      if (this.policy === undefined || copies.every((copy) => samePolicy(copy, copies[0])))
        this.wanted = { accept, advertise };
      else
        this.warn(
          `it differs from ${POLICY_COPY_FILE}; if this lasts, check that the reconciler is running`,
        );
    } catch (error) {
      const isAwaited = this.policy === undefined && codeOf(error) !== undefined;
      if (!isAwaited) this.warn(error);
    }
  }

  /** Activates the newest policy if its certificates are loaded. */
  private enforce(): void {
    const { wanted, policy } = this;
    if (wanted === undefined) return;
    if (policy !== undefined && samePolicy(wanted, policy)) return;
    const missing = this.missingFor(wanted);
    if (missing !== '') {
      if (policy !== undefined && missing !== this.warnedOf) this.warn(`missing: ${missing}`);
      this.warnedOf = missing;
      return;
    }
    this.warnedOf = '';
    this.policy = wanted;
    this.logger.info('applied the TLS policy', { ...wanted });
    for (const listener of [...this.listeners]) listener(wanted);
  }

  /**
   * Describes the certificates that a policy needs but that are not loaded. Returns '' if there are
   * none.
   */
  private missingFor({ accept }: TlsPolicy): string {
    if (accept === 'plain') return '';
    return [this.server, this.peer]
      .filter((side) => side.current === undefined)
      .map((side) => `${side.path}: ${side.problem}`)
      .join('; ');
  }

  private warn(error: unknown): void {
    this.logger.warn('failed to reload the TLS policy; keeping the previous one', {
      file: this.path,
      error: messageOf(error),
    });
  }
}
