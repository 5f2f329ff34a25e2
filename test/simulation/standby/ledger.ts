// Clients that know every site, what they were told, and the invariants of docs/design/standby.md.
// Each write creates a key of its own, so a cluster's keys and their revisions are its history.
import { isDeepStrictEqual } from 'node:util';
import {
  formatId,
  latin1FromBytes,
  utf8FromText,
} from '../../../node/src/foundation/base/index.ts';
import { isDrill, type Promotion } from '../../../node/src/operations/standby-state/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import { KVService, PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { SimSite, Surroundings } from './site.ts';

const CALL = { timeoutMs: 2_000 };
const ALL_KEYS = Uint8Array.of(0);

export interface Write {
  readonly key: string;
  readonly revision: number;
  readonly clusterId: string;
  readonly startedMs: number;
  readonly endedMs: number;
}

type History = Map<string, number>;

export const keysOf = ({ store }: Pick<Member, 'store'>): History =>
  new Map(
    store.range(ALL_KEYS, ALL_KEYS).kvs.map((kv) => [latin1FromBytes(kv.key), kv.modRevision]),
  );

export class Ledger {
  readonly writes: Write[] = [];
  readonly promotions: Promotion[] = [];
  /** The sites that have become the primary, in order. */
  readonly promoted: string[] = [];
  isStopped = false;
  /** No cluster has been restored or promoted by force since the writes began to count. */
  isLossless = true;
  private readonly around: Surroundings;
  private readonly sites: readonly SimSite[];
  /** What each cluster has ever applied or started with, by its ID. */
  private readonly histories = new Map<string, History>();
  /** The last cluster that has run at each site. */
  private readonly lastOf = new Map<SimSite, string>();
  private readonly sources = new Map<string, string>();
  private count = 0;

  constructor(around: Surroundings, sites: readonly SimSite[]) {
    this.around = around;
    this.sites = sites;
    for (const site of sites) {
      for (const host of site.cluster.hosts)
        host.onOpened = (_, member) => this.opened(site, member);
      site.onRoleChange = ({ role, promotion }) => {
        if (role === 'standby' || promotion === undefined) return;
        this.promotions.push(promotion);
        if (promotion.kind !== 'detached') this.promoted.push(site.name);
        this.sources.set(promotion.clusterId, promotion.sourceId || this.lastOf.get(site)!);
      };
    }
  }

  start(): void {
    for (let i = 0; i < 3; i++) void this.work(i);
  }

  private async work(client: number): Promise<void> {
    const { scheduler } = this.around;
    const random = this.around.random.fork(`client ${client}`);
    while (!this.isStopped) {
      await scheduler.pause(random.between(20, 300));
      const site = random.pick(this.sites);
      const host = random.pick(site.cluster.hosts);
      // Operators take a standby out of their clients' endpoints for a drill.
      if (host.process === undefined || isDrill(site.state)) continue;
      await (random.onceIn(4) ? this.read(site, host.name) : this.write(site, host.name));
    }
  }

  private async write(site: SimSite, host: string): Promise<void> {
    const { scheduler } = this.around;
    const key = `key ${this.count++}`;
    const startedMs = scheduler.nowMs;
    const request = { key: utf8FromText(key), value: new Uint8Array(200) };
    const response = await site.client.call(host, KVService.put, request, CALL).catch(() => {});
    if (!response?.header) return;
    const { revision, clusterId } = response.header;
    const write = {
      key,
      revision,
      clusterId: formatId(clusterId),
      startedMs,
      endedMs: scheduler.nowMs,
    };
    this.checkCurrent(`the write of ${key}`, startedMs, revision - 1);
    this.writes.push(write);
  }

  private async read(site: SimSite, host: string): Promise<void> {
    const startedMs = this.around.scheduler.nowMs;
    const request = { key: utf8FromText('key 0') };
    const response = await site.client.call(host, KVService.range, request, CALL).catch(() => {});
    if (response?.header)
      this.checkCurrent(`a read at ${site.name}`, startedMs, response.header.revision);
  }

  /** Invariants 2 and 3: the clusters behave as one. */
  private checkCurrent(what: string, startedMs: number, revision: number): void {
    const newer = this.writes.find((one) => one.endedMs < startedMs && one.revision > revision);
    if (this.isLossless && newer !== undefined)
      this.around.violated(
        `${what} saw revision ${revision} after ${newer.revision} was acknowledged`,
      );
  }

  private opened(site: SimSite, member: Member): void {
    const clusterId = formatId(member.membership.clusterId);
    const keys = keysOf(member);
    const history = this.histories.get(clusterId) ?? keys;
    this.histories.set(clusterId, history);
    this.lastOf.set(site, clusterId);
    member.store.onChanges.add((revision, events) => {
      for (const { kv } of events) if (kv) history.set(latin1FromBytes(kv.key), revision);
    });
    member.onStepDown.add(() => member.world.clock.soon(() => void this.writeLate(member)));
    const promotion = this.promotions.find((one) => one.clusterId === clusterId);
    if (promotion !== undefined) this.checkPrefix(promotion, keys, member.store.revision);
  }

  /** A write that was admitted just before the step-down. The clients rarely hit that moment. */
  private async writeLate(member: Member): Promise<void> {
    const put = PutRequest.create({ key: utf8FromText('late') });
    const { response } = await member.propose({ put }).catch(() => ({ response: undefined }));
    if (response !== undefined) this.around.violated('a write after the step-down was applied');
  }

  /** Invariants 5 and 6, at every start of every member. */
  private checkPrefix(
    { position, clusterId, revisionBump }: Promotion,
    keys: History,
    revision: number,
  ) {
    const upTo = (history: History = new Map()) =>
      new Map([...history].filter(([, modified]) => modified <= position.revision));
    const source = this.histories.get(this.sources.get(clusterId)!);
    const isSurplus = (modified: number) =>
      modified > position.revision && modified <= position.revision + revisionBump;
    if (!isDeepStrictEqual(upTo(keys), upTo(source)) || [...keys.values()].some(isSurplus))
      this.around.violated(
        `a member of ${clusterId} does not have the source's revision ${position.revision}`,
      );
    if (revision < position.revision + revisionBump)
      this.around.violated(`a member of ${clusterId} starts at revision ${revision}`);
  }

  /** Invariant 4. Returns the acknowledged writes that a member lacks. */
  lostAt(member: Member, writes = this.writes): Write[] {
    const keys = keysOf(member);
    return writes.filter(({ key, revision }) => keys.get(key) !== revision);
  }
}
