// Finds the clients whose certificate is from an old CA or expires soon, and asks them to
// reconnect. Those that have new files then use them, and the others are reported.
import type { Clock } from '../../foundation/base/index.ts';
import type { OldCas } from '../server-flags/tls-policy.ts';
import { fingerprintOf } from '../../foundation/pki/index.ts';
import { endMs, expiresSoon, firstToExpire } from '../../foundation/platform/x509/path.ts';
import type {
  ClientCertificates,
  OutdatedClient,
} from '../../foundation/wire/client-certificates.ts';
import type { Holder, TlsConnections } from './connections.ts';

/** A client may receive its new files at any time. */
const ASK_INTERVAL_MS = 5 * 60_000;
/** How long a client is reported after it has disconnected. */
const RECENT_MS = 10 * 60_000;
/** Earlier connections were opened before the client had to have its new files. */
const BEFORE_ANNOUNCEMENT_MS = 5_000;
const MAX_REPORTED = 100;

/** `onlyOwn` selects the connections of Binnacle's client, which reloads its CA file. */
export type Reconnect = (remoteAddresses: ReadonlySet<string>, onlyOwn: boolean) => void;

export class OutdatedClients {
  reconnect: Reconnect = () => {};
  private readonly connections: TlsConnections;
  private readonly clock: Clock;
  private readonly startedMs: number;
  /** When a connection last ended, by the fingerprints of its CAs. */
  private readonly lastUseMs = new Map<string, number>();
  private old: Required<OldCas> = { oldCas: [], keepsConnections: false };
  private announcedMs = 0;
  private askedMs = -Infinity;

  constructor(connections: TlsConnections, clock: Clock) {
    this.connections = connections;
    this.clock = clock;
    this.startedMs = clock.monotonicMs();
    connections.onUntrusted = (addresses) => this.reconnect(addresses, false);
    connections.onDisconnect = (holder) =>
      this.lastUseMs.set(casOf(holder).join(), clock.monotonicMs());
  }

  announce({ oldCas = [], keepsConnections = false }: OldCas): void {
    if (JSON.stringify({ oldCas, keepsConnections }) === JSON.stringify(this.old)) return;
    this.old = { oldCas, keepsConnections };
    this.announcedMs = this.clock.monotonicMs();
    this.askedMs = -Infinity;
    this.askIfDue();
  }

  askIfDue(): void {
    if (this.clock.monotonicMs() - this.askedMs < ASK_INTERVAL_MS) return;
    this.askedMs = this.clock.monotonicMs();
    for (const holder of this.connections.holders) {
      const reason = this.reasonOf(holder);
      // A client without new files could not come back.
      const hasExpired = expiryMs(holder) < this.clock.wallMs() + ASK_INTERVAL_MS;
      if (reason === undefined || holder.sockets.size === 0) continue;
      const onlyOwn = hasExpired || (reason === 'old-ca' && this.old.keepsConnections);
      this.reconnect(new Set(holder.sockets.values()), onlyOwn);
    }
  }

  report(): ClientCertificates {
    const nowMs = this.clock.monotonicMs();
    const { holders } = this.connections;
    const outdated = holders.flatMap((holder): OutdatedClient | [] => {
      const { user, host, sockets, connectedMs } = holder;
      const reason = this.reasonOf(holder);
      if (reason === undefined) return [];
      const isGone = () =>
        nowMs - connectedMs > RECENT_MS ||
        (reason === 'old-ca' && connectedMs < this.announcedMs - BEFORE_ANNOUNCEMENT_MS) ||
        holders.some(
          (one) => one.user === user && one.host === host && one.connectedMs > connectedMs,
        );
      if (sockets.size === 0 && isGone()) return [];
      const notAfter = new Date(expiryMs(holder)).toISOString();
      return { user, address: host, reason, notAfter, connections: sockets.size };
    });
    const isInUse = outdated.some((one) => one.reason === 'old-ca' && one.connections > 0);
    const usesMs = [...this.lastUseMs].flatMap(([cas, atMs]) =>
      this.areOld(cas.split(',')) ? atMs : [],
    );
    return {
      oldCas: this.old.oldCas,
      oldCaIdleMs: isInUse ? 0 : Math.floor(nowMs - Math.max(this.startedMs, ...usesMs)),
      outdated: outdated.slice(0, MAX_REPORTED),
    };
  }

  private reasonOf(holder: Holder): OutdatedClient['reason'] | undefined {
    if (holder.anchors.length === 0) return undefined;
    if (this.areOld(casOf(holder))) return 'old-ca';
    return expiresSoon(firstToExpire(holder.path)!, this.clock.wallMs()) ? 'expiring' : undefined;
  }

  private areOld(cas: readonly string[]): boolean {
    return cas.every((ca) => this.old.oldCas.includes(ca));
  }
}

const casOf = ({ anchors }: Holder): string[] => anchors.map(fingerprintOf);
const expiryMs = ({ path }: Holder): number => Math.min(...path.map(endMs));
