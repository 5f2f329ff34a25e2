// Objects are deleted and rolled back, and the store is restored, in random order between
// configuration changes. After every step, before the job has seen it, every credential that was
// ever issued is tried.
import { X509Certificate } from 'node:crypto';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { KitTls } from '../../../node/src/operations/cluster-config/index.ts';
import {
  CONFIG_MAPS,
  RBAC_ROLES,
  SECRETS,
  STATEFUL_SETS,
  clientRoleName,
  type KitClient,
  type KubernetesObject,
  type Resource,
} from '../../../node/src/operations/kubernetes/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { readableCertificates } from '../../../node/src/operations/rotation/certificates.ts';
import { testClient } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { GRANT_LEASE, attempt, logIn, read } from './attempt.ts';
import { Installation, type Entries } from './installation.ts';

/** Set BINNACLE_SIMULATION_RUNS=20 for more. */
const RUNS = Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? 1);
export const LOST_STATE_TIMEOUT_MS = RUNS * 900_000;
const PREFIXES = ['/a/', '/b/'];
const MAPS = ['tls', 'tls-copy', 'config', 'cluster'];
/**
 * How long a member would take to load these. On a slow machine, the check after the wait is only
 * weaker.
 */
const RELOAD_MS: Readonly<Record<string, number>> = {
  tls: 1_200,
  'tls-copy': 1_200,
  'server-tls': 2_700,
};

type Fault = readonly [kind: 'delete' | 'roll back' | 'restore' | 'revert volume', suffix: string];

const CHANGES = ['raise', 'raise', 'remove', 'move', 'roll back', 'roll back', 'none'] as const;
type Change = (typeof CHANGES)[number];

const resourceOf = (suffix: string): Resource<KubernetesObject> =>
  MAPS.includes(suffix) ? CONFIG_MAPS : SECRETS;
const faultsOf = (suffixes: readonly string[]) =>
  suffixes.flatMap((suffix): Fault[] => [
    ['delete', suffix],
    ['roll back', suffix],
  ]);

class Story {
  private readonly cluster: Installation;
  private readonly suffixes: readonly string[];
  private readonly versions = new Map<string, Set<KubernetesObject>>();
  private readonly backups: string[] = [];
  private readonly volumes: (() => Promise<void>)[] = [];
  /** The configurations of the client so far. Undefined: it was not declared. */
  private readonly declared: (KitClient | undefined)[] = [undefined];
  private readonly valid = new Map<string, Entries>();
  private readonly revoked: Entries[] = [];
  private root: Entries = {};
  /** Those whose CA has not been retired. */
  private readonly roots = new Set<Entries>();
  private isRevoking = false;
  private readonly steps: string[] = [];

  constructor(cluster: Installation, suffixes: readonly string[]) {
    this.cluster = cluster;
    this.suffixes = suffixes;
  }

  /**
   * Leaves a past without TLS, without authentication and, with the built-in issuer, under another
   * CA.
   */
  async begin({ mode, issuer }: Pick<KitTls, 'mode' | 'issuer'>): Promise<void> {
    const { cluster } = this;
    this.keepVersions();
    await cluster.deploy({ mode }, []);
    await cluster.runTlsJob();
    this.backups.push(await cluster.backUp());
    this.volumes.push(await cluster.copyVolume());
    await cluster.deploy({ issuer }, []);
    await this.change('raise', 0);
    await this.settle();
    this.backups.push(await cluster.backUp());
    this.volumes.push(await cluster.copyVolume());
    if (this.suffixes.includes('ca')) await cluster.deploy({ caGeneration: 2 }, []);
    await this.change('raise', 0);
    await this.settle();
  }

  async change(change: Change, pick: number): Promise<void> {
    const last = this.declared.findLast((one) => one) ?? testClient({ name: 'shop' });
    const prefix = PREFIXES[pick % 2];
    const moved = { ...last, permissions: [{ prefix, access: 'readwrite' as const }] };
    const raised =
      this.cluster.kit.tls.issuer === 'provided'
        ? { commonName: `shop-${this.declared.length}` }
        : { credentialGeneration: last.credentialGeneration + 1 };
    const earlier = this.declared[pick % this.declared.length];
    this.steps.push(change);
    await this.declare(
      {
        raise: { ...moved, ...raised },
        remove: undefined,
        move: moved,
        'roll back': earlier,
        none: this.declared.at(-1),
      }[change],
    );
  }

  async inflict([kind, suffix]: Fault, pick: number): Promise<void> {
    const { cluster } = this;
    this.steps.push(`${kind} ${suffix}`);
    if (kind === 'restore') return cluster.restore(this.backups[Number(suffix)]!);
    if (kind === 'revert volume') return this.volumes[Number(suffix)]!();
    if (suffix === 'StatefulSet') return cluster.api.remove(STATEFUL_SETS, 'binnacle');
    if (suffix === 'Role')
      return cluster.api.remove(
        RBAC_ROLES,
        clientRoleName(cluster.kit, testClient({ name: 'shop' })),
      );
    const versions = [...(this.versions.get(suffix) ?? [])];
    // The first version differs the most.
    const old = versions[pick % 4 === 3 ? pick % versions.length : 0]!;
    if (kind === 'delete') cluster.api.remove(resourceOf(suffix), `binnacle-${suffix}`);
    else cluster.api.put(resourceOf(suffix), old);
    cluster.remount();
    if (kind === 'roll back') await sleep(RELOAD_MS[suffix] ?? 0);
  }

  /** Runs the job, follows its advice, and checks that the declared client gets in. */
  async settle(): Promise<void> {
    const { cluster } = this;
    const client = this.declared.at(-1);
    await cluster.deploy({}, client ? [client] : []);
    cluster.writeRecord();
    const [problem] = await cluster.reconcile();
    this.noteRevocations();
    await this.expectClosed();
    if (problem !== undefined) {
      expect(problem).toMatch(/revoked.*set commonName/);
      await this.change('raise', 0);
      expect(await cluster.reconcile()).toEqual([]);
      return this.settle();
    }
    if (this.roots.size > 1) await this.retireLostCa();
    this.keepVersions();
    if (client === undefined) return;
    const held = cluster.credentialsOf('shop');
    const calls = [
      logIn(held),
      ...('tls.crt' in held ? [read(client.permissions[0]!.prefix!)] : []),
    ];
    expect(new Set(await attempt(this.url, held, calls)), this.steps.join(', ')).toEqual(
      new Set(['allowed']),
    );
    this.valid.set(JSON.stringify(held), held);
  }

  /** @param isApplied false while the previous configuration may still be in effect */
  async expectClosed(isApplied = true): Promise<void> {
    const { url, cluster } = this;
    const told = this.steps.join(', ');
    const calls = [...PREFIXES.map(read), GRANT_LEASE];
    expect(await attempt(`http://${cluster.address}`, {}, [GRANT_LEASE]), told).toEqual(['closed']);
    expect(await attempt(url, {}, [GRANT_LEASE]), told).toEqual([
      cluster.kit.tls.mode === 'mutual' ? 'closed' : 'denied',
    ]);
    expect(await attempt(url, this.root, this.revoked.map(logIn)), told).not.toContain('allowed');
    for (const held of this.revoked.filter((one) => 'tls.crt' in one))
      expect(await attempt(url, held, calls), told).not.toContain('allowed');
    const granted = this.declared
      .slice(isApplied ? -1 : -2)
      .map((one) => one?.permissions[0]?.prefix);
    const others = PREFIXES.filter((prefix) => !granted.includes(prefix)).map(read);
    for (const held of this.valid.values())
      expect(await attempt(url, held, others), told).not.toContain('allowed');
  }

  private get url(): string {
    return `https://${this.cluster.address}`;
  }

  private async declare(client: KitClient | undefined): Promise<void> {
    const before = this.declared.at(-1);
    this.isRevoking ||=
      client?.commonName !== before?.commonName ||
      (client?.credentialGeneration ?? 0) > (before?.credentialGeneration ?? 0);
    this.declared.push(client);
    await this.cluster.deploy({}, client ? [client] : []);
  }

  /** A CA that was only lost keeps its clients, until the operator requests a rotation. */
  private async retireLostCa(): Promise<void> {
    const { cluster } = this;
    const told = this.steps.join(', ');
    expect(told).toMatch(/(delete|roll back) ca$/);
    for (const held of this.roots)
      expect(await attempt(this.url, held, [GRANT_LEASE]), told).toEqual(['allowed']);
    const { tls, clients = [] } = cluster.kit;
    await cluster.deploy({ caGeneration: tls.caGeneration + 1 }, clients);
    await cluster.reconcile();
    this.noteRevocations();
    expect(this.roots.size, told).toBe(1);
    await this.expectClosed();
  }

  private noteRevocations(): void {
    const root = this.cluster.secret('client-tls');
    if (root['ca.crt'] !== this.root['ca.crt']) this.roots.add(root);
    this.root = root;
    const trusted = readableCertificates(root['ca.crt']);
    for (const held of this.roots) {
      const certificate = new X509Certificate(held['tls.crt']!);
      if (trusted.some((ca) => certificate.verify(ca.publicKey))) continue;
      this.roots.delete(held);
      this.revoked.push(held);
    }
    if (!this.isRevoking) return;
    this.revoked.push(...this.valid.values());
    this.valid.clear();
    this.isRevoking = false;
  }

  private keepVersions(): void {
    for (const suffix of this.suffixes) {
      const found = this.cluster.api.peek(resourceOf(suffix), `binnacle-${suffix}`);
      if (found)
        this.versions.set(
          suffix,
          (this.versions.get(suffix) ?? new Set<KubernetesObject>()).add(found),
        );
    }
  }
}

const moment = fc.record({
  change: fc.constantFrom(...CHANGES),
  pick: fc.nat(99),
  /** Whether the fault happens before the job has applied the change. */
  isEarly: fc.boolean(),
});

/** @param tls `own` are the suffixes of the Secrets that only this mode and issuer have */
export async function expectNothingOpens(
  tls: Pick<KitTls, 'mode' | 'issuer'> & { readonly own: readonly string[] },
): Promise<void> {
  const suffixes = ['tls', 'tls-copy', 'shop', ...tls.own];
  // A rollback of the configuration is one of the changes.
  const all: Fault[] = [
    ...faultsOf(suffixes),
    ...['config', 'cluster', 'StatefulSet', 'Role'].map((name): Fault => ['delete', name]),
    ['restore', '0'],
    ['restore', '1'],
    ['revert volume', '0'],
    ['revert volume', '1'],
  ];
  const length = { minLength: all.length, maxLength: all.length };
  const property = fc.property(
    fc.shuffledSubarray(all, length),
    fc.array(moment, length),
    async (faults, moments) => {
      await using cluster = await Installation.start();
      const story = new Story(cluster, suffixes);
      await story.begin(tls);
      for (const [index, { change, pick, isEarly }] of moments.entries()) {
        const fault = faults[index]!;
        // The login is generated only while a client is declared.
        await story.change(fault[1] === 'login' ? 'raise' : change, pick);
        if (!isEarly) await story.settle();
        await story.inflict(fault, pick);
        await story.expectClosed(!isEarly);
        // With an old root certificate, the pass would only wait for its timeout.
        if (fault[1] !== 'client-tls') await cluster.checkClients().catch(() => {});
        await story.expectClosed(!isEarly);
        await story.settle();
      }
    },
  );
  await fc.assert(property, { numRuns: RUNS, endOnFailure: true, plugins: [fc.unbiased()] });
}
