// One member with its real tracking of connections, and an application of each kind.
import { X509Certificate } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { SILENT_LOGGER, type Clock } from '../../../node/src/foundation/base/index.ts';
import type { KitFile } from '../../../node/src/operations/cluster-config/index.ts';
import { CONFIG_MAPS, PODS, STATEFUL_SETS } from '../../../node/src/operations/kubernetes/index.ts';
import { fingerprintOf } from '../../../node/src/foundation/pki/index.ts';
import { hasValidChain } from '../../../node/src/foundation/platform/x509/chain.ts';
import { TlsConnections } from '../../../node/src/store/tls/connections.ts';
import { OutdatedClients } from '../../../node/src/store/tls/outdated-clients.ts';
import { CertificateTask } from '../../../node/src/operations/reconcile/certificate-task.ts';
import { readableCertificates } from '../../../node/src/operations/rotation/certificates.ts';
import { parsePolicy } from '../../../node/src/operations/rotation/policy.ts';
import type { Outcome } from '../../../node/src/operations/reconcile/task.ts';
import { OutsideCa } from '../../../node/src/operations/rotation/testing/issuers.ts';
import { GRACE_MS, Planner } from '../../../node/src/operations/rotation/testing/planner.ts';

/** What it reads again for each connection. It is also the application's address. */
export const KINDS = ['everything', 'certificate', 'nothing'] as const;
type Kind = (typeof KINDS)[number];
type Chain = readonly X509Certificate[];

class Socket extends EventEmitter {
  destroy = () => this.emit('close');
}

export class Applications extends Planner {
  kit: KitFile;
  readonly outside = new OutsideCa(this);
  readonly running = new Map<Kind, { cas: Chain; chain: Chain; socket: Socket }>();
  /** The applications that could not have connected at some point. */
  readonly lockedOut = new Set<string>();
  readonly events: string[] = [];
  isMemberUp = true;
  private readonly clock = {
    monotonicMs: () => this.nowMs,
    wallMs: () => this.nowMs,
    after: (_: number, work: () => void) => work(),
  } as Clock; // nothing else is used
  private readonly connections = new TlsConnections(this.clock, SILENT_LOGGER);
  private readonly clients = new OutdatedClients(this.connections, this.clock);
  private readonly task = new CertificateTask(
    {
      api: this.api,
      query: () => this.report(),
      now: () => this.now,
      print: () => {},
      emitEvent: ({ reason }) => Promise.resolve(void this.events.push(reason)),
    },
    { gateTimeoutMs: 300_000, clientGraceMs: GRACE_MS },
  );
  private trusted: Chain = [];

  constructor(kit: KitFile) {
    super();
    this.kit = kit;
    this.clients.reconnect = (addresses, onlyOwn) => {
      for (const kind of KINDS)
        if (addresses.has(`${kind}:1`) && (!onlyOwn || kind === 'everything')) this.connect(kind);
    };
  }

  async install(): Promise<this> {
    await this.outside.replace();
    await this.configure({});
    this.bootstrap();
    this.api.put(STATEFUL_SETS, { metadata: { name: 'binnacle' }, spec: { replicas: 1 } });
    this.api.put(PODS, { metadata: { name: 'binnacle-0' }, status: { podIP: '0' } });
    for (const kind of KINDS) this.restart(kind);
    return this;
  }

  configure(tls: Partial<KitFile['tls']>, onStep?: (outcome: Outcome) => void): Promise<Outcome> {
    this.kit = { ...this.kit, tls: { ...this.kit.tls, ...tls } };
    this.certManager.deploy(this.kit);
    return this.settle(onStep);
  }

  async settle(onStep?: (outcome: Outcome) => void): Promise<Outcome> {
    for (let steps = 0; ; steps++) {
      await this.certManager.issue(this.now);
      const outcome = await this.task.step({ kit: this.kit, isNew: false, reissue: [] });
      onStep?.(outcome);
      this.load();
      if (outcome.reason !== 'Progressing') return outcome;
      if (steps > 200) throw new Error(`the task does not settle: ${outcome.message}`);
      if (!outcome.hasActed) this.nowMs += 10_000;
    }
  }

  restart(kind: Kind): void {
    this.running.get(kind)?.socket.destroy();
    this.running.delete(kind);
    this.connect(kind);
  }

  file(role: string, key: 'ca.crt' | 'tls.crt'): Chain {
    return readableCertificates(this.entry(`binnacle-${role}-tls`, key));
  }

  private filesOf(kind: Kind) {
    const before = this.running.get(kind);
    return {
      cas: (kind !== 'everything' && before?.cas) || this.file('client', 'ca.crt'),
      chain: (kind === 'nothing' && before?.chain) || this.file('client', 'tls.crt'),
    };
  }

  private connect(kind: Kind): void {
    this.running.get(kind)?.socket.destroy();
    const files = this.filesOf(kind);
    const socket = new Socket();
    this.running.set(kind, { ...files, socket });
    const leaf = files.chain.reduceRight((value, { raw }) =>
      Object.defineProperty(new X509Certificate(raw), 'issuerCertificate', { value }),
    );
    this.nowMs++;
    this.connections.add(socket, leaf, `${kind}:1`);
  }

  private get policy() {
    return parsePolicy(this.api.peek(CONFIG_MAPS, 'binnacle-tls')?.data?.['policy.json'] ?? '');
  }

  private load(): void {
    const server = this.file('server', 'tls.crt');
    const trusted = this.file('server', 'ca.crt');
    if (trusted !== this.trusted) this.connections.trust((this.trusted = trusted));
    this.clients.announce(this.policy ?? {});
    this.clients.askIfDue();
    if (this.running.size === 0) return;
    if (
      !hasValidChain(
        this.file('peer', 'tls.crt'),
        this.file('peer', 'ca.crt'),
        'client',
        this.nowMs,
      )
    )
      this.lockedOut.add('peers');
    for (const kind of KINDS) {
      const { cas, chain } = this.filesOf(kind);
      const connects =
        hasValidChain(server, cas, 'server', this.nowMs) &&
        hasValidChain(chain, trusted, 'client', this.nowMs);
      if (!connects) this.lockedOut.add(kind);
    }
  }

  private async report() {
    if (!this.isMemberUp) throw new Error('connection refused');
    this.clients.askIfDue();
    const [server, peer] = ['server', 'peer'].map((role) => ({
      leaf: fingerprintOf(this.file(role, 'tls.crt')[0]!),
      trust: this.file(role, 'ca.crt').map(fingerprintOf),
    }));
    const urls = { advertise: [], knownPeerUrls: [], dialedUrls: [] };
    return { policy: this.policy, server, peer, clients: this.clients.report(), ...urls };
  }
}
