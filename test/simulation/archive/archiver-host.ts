// A machine that runs the real archiver against the simulated cluster and bucket.
import { formatId, hexFromBytes, present } from '../../../node/src/foundation/base/index.ts';
import { Archiver } from '../../../node/src/operations/backup/archive/archiver.ts';
import type { ArchiveSettings } from '../../../node/src/operations/backup/archive/context.ts';
import {
  ClusterSource,
  type MemberLink,
} from '../../../node/src/operations/backup/archive/source.ts';
import { seal, type SealingKey } from '../../../node/src/operations/backup/encryption.ts';
import { updateManifest } from '../../../node/src/operations/backup/manifest-store.ts';
import {
  BackupError,
  type Destination,
  type Manifest,
} from '../../../node/src/operations/backup/index.ts';
import { dataObject } from '../../../node/src/operations/backup/manifest.ts';
import { manifestAt, sha256Of } from '../../../node/src/operations/backup/testing/manifests.ts';
import {
  ArchiveService,
  type ArchiveReportRequest,
} from '../../../node/src/foundation/wire/gen/archive.ts';
import { MaintenanceService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { SimClient, type SimClientParts } from '../clients/index.ts';
import { MachineClock, ProcessClock } from '../world/clock.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { within, type SimBucket } from './bucket.ts';

const CALL = { timeoutMs: 3_000 };
const SURVEY = { timeoutMs: 1_000 };

export interface ArchiverHostOptions extends SimClientParts {
  readonly scheduler: Scheduler;
  readonly random: SimRandom;
  readonly bucket: Pick<SimBucket, 'connect'>;
  /** Defaults to `shop`, whose backups record no lineage, as before 0.10. */
  readonly clusterName?: string;
  readonly key?: SealingKey | undefined;
  readonly settings: ArchiveSettings;
  readonly note: (line: string) => void;
  readonly onReport: (request: ArchiveReportRequest) => void;
}

type Link = MemberLink & { readonly host: string; readonly term: number; readonly index: number };

export class ArchiverHost {
  readonly clock: MachineClock;
  private readonly options: ArchiverHostOptions;
  private readonly client: SimClient;
  private process: ProcessClock | undefined;

  constructor(options: ArchiverHostOptions) {
    this.options = options;
    this.clock = new MachineClock(options.scheduler, 0, 0);
    this.client = new SimClient(options);
  }

  start(): void {
    if (this.process !== undefined) return;
    const { scheduler, bucket, settings, random, note } = this.options;
    const clock = new ProcessClock(this.clock, scheduler, (error) => {
      throw error;
    });
    this.process = clock;
    const destination = bucket.connect(clock);
    void new Archiver({
      settings,
      owner: { name: this.options.clusterName ?? 'shop' },
      clock,
      random,
      source: new ClusterSource(() => within(clock, this.discover(clock))),
      destination,
      key: () => Promise.resolve(this.options.key),
      save: (memberIds) => this.save(clock, destination, memberIds),
      verify: undefined,
      note,
    }).run();
  }

  kill(): void {
    this.process?.end();
    this.process = undefined;
    this.client.close();
  }

  private async discover(clock: ProcessClock): Promise<Link[]> {
    const { hosts } = this.options.cluster;
    const links = await Promise.all(hosts.map(({ name }) => this.linkTo(name, clock)));
    if (links.flat().length === 0) throw new BackupError('Source', 'no member is reachable');
    return links
      .flat()
      .sort(
        (a, b) => Number(b.isLeader) - Number(a.isLeader) || b.term - a.term || b.index - a.index,
      );
  }

  private async linkTo(host: string, clock: ProcessClock): Promise<Link[]> {
    const { client } = this;
    const status = await client
      .call(host, MaintenanceService.status, {}, SURVEY)
      .catch(() => undefined);
    if (status?.header === undefined || status.isLearner) return [];
    const link: Link = {
      host,
      id: formatId(status.header.memberId),
      isLeader: status.leader === status.header.memberId,
      term: status.raftTerm,
      index: status.raftAppliedIndex,
      readLog: (request) => within(clock, client.call(host, ArchiveService.readLog, request, CALL)),
      origin: () => within(clock, client.call(host, ArchiveService.origin, {}, CALL)),
      stepDown: (request) =>
        within(clock, client.call(host, ArchiveService.stepDown, request, CALL)),
      report: (request) => {
        this.options.onReport(request);
        return within(clock, client.call(host, ArchiveService.report, request, CALL));
      },
    };
    return [link];
  }

  private async save(
    clock: ProcessClock,
    destination: Destination,
    memberIds: readonly string[],
  ): Promise<Manifest> {
    const links = await within(clock, this.discover(clock));
    const link = links.findLast(({ id }) => memberIds.includes(id));
    const { host, id } = present(link, 'the member is reachable');
    const stream = this.client.openStream(host, MaintenanceService.snapshot, {
      ...CALL,
      request: {},
    });
    const bytes = Buffer.concat((await within(clock, stream.all())).map(({ blob }) => blob));
    const template = manifestAt(new Date(clock.wallMs()).toISOString());
    const name = template.name.slice(0, -6) + hexFromBytes(this.options.random.bytes(3));
    const snapshot = { bytes: bytes.length, sha256: sha256Of(bytes) };
    const { key, clusterName } = this.options;
    const stored = key ? await collected(seal(only(bytes), key, name)) : bytes;
    const data = {
      bytes: stored.length,
      sha256: sha256Of(stored),
      object: dataObject(name, !!key),
    };
    await destination.put(data.object, stored);
    const member = { id, name: host, role: 'follower' };
    const encryption = key ? ({ kind: 'AES-256-GCM-chunked', keyId: key.id } as const) : null;
    const manifest = { ...template, name, data, snapshot, member, encryption };
    if (clusterName === undefined) return updateManifest(destination, manifest);
    const { header, formerMembers } = await link!.origin();
    const instance = formatId(header?.clusterId ?? 0n);
    const cluster = { name: clusterName, id: instance };
    const lineage = { instance, follows: [], formerMembers };
    return updateManifest(destination, { ...manifest, cluster, lineage });
  }
}

async function* only(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

async function collected(content: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  for await (const piece of content) pieces.push(piece);
  return Buffer.concat(pieces);
}
