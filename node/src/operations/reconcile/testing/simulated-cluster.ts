// Simulated members and clients that load the job's Secrets and policy late, in any order, and
// restart at random. After each change, the simulation checks that all of them can still connect.
import { isDeepStrictEqual } from 'node:util';
import type { KitFile } from '../../cluster-config/index.ts';
import { CONFIG_MAPS, PODS, SECRETS, STATEFUL_SETS, type Secret } from '../../kubernetes/index.ts';
import { fingerprintOf } from '../../../foundation/pki/index.ts';
import {
  mergeRetirements,
  samePolicy,
  strictestFirst,
  type Retirements,
} from '../../../store/server-flags/tls-policy.ts';
import { idOf, readableCertificates } from '../../rotation/certificates.ts';
import type { MemberReport } from '../../rotation/gates.ts';
import { parsePolicy, type Policy } from '../../rotation/policy.ts';
import { CertManager } from '../../rotation/testing/cert-manager.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';
import { isTrusted, type Side } from '../../rotation/testing/trust.ts';
import { kitJson } from '../../cluster-config/testing/kit.ts';

/** Coarse, because each check takes a few milliseconds. */
const STEP_MS = 15_000;

export interface Member {
  readonly ordinal: number;
  isUp: boolean;
  policy: Policy | undefined;
  server: Side | undefined;
  peer: Side | undefined;
  retirements: Retirements;
  /** The scheme of its own URLs. Undefined before it joins. */
  scheme: Policy['advertise'] | undefined;
  /** The scheme of each peer's URL, as known to this member. */
  readonly known: Map<number, Policy['advertise']>;
}

export interface Client {
  /** The Secret that it mounts. */
  readonly name: string;
  secret: Side | undefined;
  /** Since when the Secret has been newer than what it has loaded. */
  staleSinceMs?: number | undefined;
}

export interface SimulationOptions {
  /** 0 ≤ value < 1. */
  readonly random: () => number;
  readonly startMs: number;
  /** Clients always load a Secret within this time. */
  readonly clientGraceMs: number;
}

export const casOf = (side: Side | undefined): string[] =>
  readableCertificates(side?.bundle).map(idOf);

export class SimulatedCluster {
  readonly api = new MemoryApi();
  readonly members = new Map<number, Member>();
  readonly certManager = new CertManager(this.api);
  clients: Client[] = [];
  /** The IDs of CAs that a completed rotation has replaced. */
  readonly retiredCas = new Set<string>();
  /** Invariant violations. Must stay empty. */
  readonly broken: string[] = [];
  nowMs: number;
  kit: KitFile;
  private readonly options: SimulationOptions;

  constructor(kit: KitFile, options: SimulationOptions) {
    this.kit = kit;
    this.options = options;
    this.nowMs = options.startMs;
    this.configure(kit);
    this.api.onWrite = () => {
      this.noteStaleClients();
      this.check();
    };
  }

  get now(): Date {
    return new Date(this.nowMs);
  }

  /** Simulates the deployment tool. */
  configure(kit: KitFile): void {
    const { namespace, name } = kit;
    this.kit = kit;
    this.certManager.deploy(kit);
    const secrets = [kit.tls.clientSecret, ...(kit.clients ?? []).map(({ secret }) => secret.name)];
    this.clients = secrets.flatMap((secret) => {
      const running = this.clients.filter((client) => client.name === secret);
      return running.length > 0 ? running : [1, 2].map(() => ({ name: secret, secret: undefined }));
    });
    this.api.put(CONFIG_MAPS, {
      metadata: { namespace, name: `${name}-config` },
      data: { 'kit.json': kitJson(kit, this.options.clientGraceMs / 1000) },
    });
    this.api.put(STATEFUL_SETS, {
      metadata: { namespace, name, uid: 'u' },
      spec: { replicas: kit.members },
    });
    for (let i = 0; i < kit.members; i++) if (!this.members.has(i)) this.startPod(i);
    for (const ordinal of [...this.members.keys()].filter((one) => one >= kit.members)) {
      this.members.delete(ordinal);
      this.api.remove(PODS, `${name}-${ordinal}`);
    }
  }

  startPod(ordinal: number): void {
    const { namespace, name } = this.kit;
    const status = { phase: 'Running', podIP: `${ordinal}` };
    this.api.put(PODS, { metadata: { namespace, name: `${name}-${ordinal}` }, status });
    const member: Member = {
      ordinal,
      isUp: true,
      policy: undefined,
      server: undefined,
      peer: undefined,
      retirements: mergeRetirements([]),
      scheme: undefined,
      known: new Map(),
    };
    this.members.set(ordinal, member);
    this.load(member);
  }

  /** A restarted member mounts the latest data. */
  stop(member: Member): void {
    member.isUp = false;
  }

  restart(member: Member): void {
    Object.assign(member, { isUp: true, policy: undefined, server: undefined, peer: undefined });
    member.retirements = mergeRetirements([]);
    this.load(member);
  }

  /** Simulates /probe/tls. */
  query(address: string): Promise<MemberReport> {
    const member = this.members.get(Number(address));
    if (member?.isUp !== true) return Promise.reject(new Error('connection refused'));
    const loaded = (side: Side | undefined) =>
      side && {
        leaf: fingerprintOf(readableCertificates(side.pair.certificate)[0]!),
        trust: readableCertificates(side.bundle).map(fingerprintOf),
      };
    const { name } = this.kit;
    const stored = this.api.peek(CONFIG_MAPS, `${name}-tls`)?.data?.['policy.json'];
    const knownPeerUrls = [...member.known].map(([i, scheme]) => `${scheme}://${name}-${i}.x:2380`);
    return Promise.resolve({
      policy: member.policy,
      advertise: member.scheme === undefined ? [] : [`${member.scheme}://x:2380`],
      server: loaded(member.server),
      peer: loaded(member.peer),
      knownPeerUrls: member.policy === undefined ? [] : knownPeerUrls,
      dialedUrls: [],
      clients: {
        oldCas: parsePolicy(stored ?? '')?.oldCas ?? [],
        oldCaIdleMs: Infinity,
        outdated: [],
      },
    });
  }

  /** Advances the time and triggers random events. */
  async sleep(milliseconds: number): Promise<void> {
    this.noteStaleClients();
    this.nowMs += Math.max(milliseconds, STEP_MS);
    await this.certManager.issue(this.now, () => this.options.random() < 0.7);
    for (let happenings = 0; happenings < 15; happenings++) this.happen();
    for (const client of this.clients) {
      const isLate =
        this.nowMs - (client.staleSinceMs ?? this.nowMs) >= this.options.clientGraceMs * 0.9;
      if (isLate || this.options.random() < 0.02) this.loadClient(client);
    }
    this.check();
  }

  /** Starts every member and lets everyone load the latest data. */
  settle(): void {
    for (const member of this.members.values()) {
      if (!member.isUp) this.restart(member);
      for (const what of ['server', 'peer', 'policy'] as const) this.loadPart(member, what);
    }
    for (const member of this.members.values()) this.learnUrls(member);
    for (const client of this.clients) this.loadClient(client);
    this.check();
  }

  private happen(): void {
    const members = [...this.members.values()];
    const member = members[Math.floor(this.options.random() * members.length)];
    if (member === undefined) return;
    const dice = this.options.random();
    if (!member.isUp) {
      if (dice < 0.2) this.restart(member);
    } else if (dice < 0.03) this.stop(member);
    else if (dice < 0.3) this.loadPart(member, 'server');
    else if (dice < 0.55) this.loadPart(member, 'peer');
    else if (dice < 0.75) this.loadPart(member, 'policy');
    else this.learnUrls(member);
    this.check();
  }

  private load(member: Member): void {
    for (const what of ['server', 'peer', 'policy'] as const) this.loadPart(member, what);
    this.learnUrls(member);
  }

  private loadPart(member: Member, what: 'server' | 'peer' | 'policy'): void {
    const copies = ['tls', 'tls-copy']
      .map((suffix) => this.api.peek(CONFIG_MAPS, `${this.kit.name}-${suffix}`))
      .flatMap((map) => parsePolicy(map?.data?.['policy.json'] ?? '') ?? []);
    member.retirements = mergeRetirements([member.retirements, ...copies]);
    if (what !== 'policy') {
      const side = this.side(this.kit.tls[`${what}Secret`]);
      const pair = side?.pair.certificate === '' ? member[what]?.pair : side?.pair;
      const isRetired = casOf(side).some((id) => member.retirements.retiredCas.includes(id));
      if (side !== undefined && pair !== undefined && !isRetired) member[what] = { ...side, pair };
      return;
    }
    const [first, other] = copies.sort(strictestFirst);
    if (member.policy && first && other && !samePolicy(first, other)) return;
    const policy = first && { accept: first.accept, advertise: first.advertise };
    const hasCertificates = member.server !== undefined && member.peer !== undefined;
    if (policy === undefined || !(hasCertificates || policy.accept === 'plain')) return;
    member.policy = policy;
    member.scheme = policy.advertise;
    member.known.set(member.ordinal, policy.advertise);
  }

  private learnUrls(member: Member): void {
    if (member.policy === undefined) return;
    for (const other of this.members.values())
      if (other.scheme !== undefined) member.known.set(other.ordinal, other.scheme);
    for (const gone of [...member.known.keys()].filter((one) => !this.members.has(one)))
      member.known.delete(gone);
  }

  private loadClient(client: Client): void {
    client.secret = this.loadable(client);
    client.staleSinceMs = undefined;
  }

  /** No job could protect a client that loads an old copy of its Secret, so these do not. */
  private loadable({ name, secret }: Client): Side | undefined {
    const side = this.side(name);
    return side === undefined || this.trustsRetired(side) ? secret : side;
  }

  trustsRetired(side: Side | undefined): boolean {
    return casOf(side).some((id) => this.retiredCas.has(id));
  }

  side(name: string): Side | undefined {
    const secret: Secret | undefined = this.api.peek(SECRETS, name);
    if (secret === undefined) return undefined;
    const text = (key: string) => Buffer.from(secret.data?.[key] ?? '', 'base64').toString();
    const pair = { certificate: text('tls.crt'), key: text('tls.key') };
    return { pair, bundle: text('ca.crt') };
  }

  private noteStaleClients(): void {
    for (const client of this.clients)
      if (!isDeepStrictEqual(this.loadable(client), client.secret))
        client.staleSinceMs ??= this.nowMs;
  }

  private check(): void {
    const up = [...this.members.values()].filter((one) => one.isUp && one.policy !== undefined);
    for (const to of up) {
      if ([to.server, to.peer].some((side) => this.trustsRetired(side)))
        this.note(`member ${to.ordinal} trusts a retired CA`);
      for (const from of up) if (from !== to) this.note(this.peerProblem(from, to));
      for (const client of this.clients) this.note(this.clientProblem(client, to));
    }
  }

  private note(problem: string | undefined): void {
    if (problem !== undefined && !this.broken.includes(problem)) this.broken.push(problem);
  }

  private peerProblem(from: Member, to: Member): string | undefined {
    const scheme = from.known.get(to.ordinal);
    const accept = to.policy?.accept;
    if (scheme === undefined) return undefined;
    const names = `member ${from.ordinal} to ${to.ordinal} by ${scheme} (accepts ${accept})`;
    if (scheme === 'http')
      return accept === 'plain' || accept === 'both' ? undefined : `${names}: refused`;
    if (accept === 'plain') return `${names}: refused`;
    if (from.peer === undefined || to.peer === undefined) return `${names}: no certificates`;
    if (!isTrusted(to.peer.pair.certificate, from.peer.bundle, this.now))
      return `${names}: the dialer does not trust it`;
    if (!isTrusted(from.peer.pair.certificate, to.peer.bundle, this.now))
      return `${names}: it does not trust the dialer`;
    return undefined;
  }

  private clientProblem({ name, secret }: Client, to: Member): string | undefined {
    const accept = to.policy?.accept;
    if (
      secret === undefined ||
      secret.bundle === '' ||
      accept === 'plain' ||
      to.server === undefined
    )
      return undefined;
    if (to.scheme === 'http') return undefined; // the client uses plaintext too
    const names = `client of ${name} to ${to.ordinal} (accepts ${accept})`;
    if (!isTrusted(to.server.pair.certificate, secret.bundle, this.now))
      return `${names}: the client does not trust it`;
    // With provided Secrets, a declared client has a certificate of its own.
    const isOwn = this.kit.tls.issuer === 'provided' && name !== this.kit.tls.clientSecret;
    const isShown = accept !== 'server' && !isOwn && secret.pair.certificate !== '';
    if (isShown && !isTrusted(secret.pair.certificate, to.server.bundle, this.now))
      return `${names}: it does not trust the client`;
    return undefined;
  }
}
