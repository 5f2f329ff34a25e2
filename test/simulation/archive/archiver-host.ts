// A machine that runs the real archiver against the simulated cluster and bucket.
import { formatId, hexFromBytes, present } from '../../../node/src/base/index.ts';
import { Archiver } from '../../../node/src/backup/archive/archiver.ts';
import type { ArchiveSettings } from '../../../node/src/backup/archive/context.ts';
import { ClusterSource, type MemberLink } from '../../../node/src/backup/archive/source.ts';
import { updateManifest } from '../../../node/src/backup/manifest-store.ts';
import { BackupError, type Destination, type Manifest } from '../../../node/src/backup/index.ts';
import { dataObject } from '../../../node/src/backup/manifest.ts';
import { manifestAt, sha256Of } from '../../../node/src/backup/testing/manifests.ts';
import { ArchiveService, type ArchiveReportRequest } from '../../../node/src/wire/gen/archive.ts';
import { MaintenanceService } from '../../../node/src/wire/gen/rpc.ts';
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
  readonly bucket: SimBucket;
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
      owner: { name: 'shop' },
      clock,
      random,
      source: new ClusterSource(() => within(clock, this.discover(clock))),
      destination,
      key: () => Promise.resolve(undefined),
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
    const data = { ...snapshot, object: dataObject(name, false) };
    await destination.put(data.object, bytes);
    const member = { id, name: host, role: 'follower' };
    return updateManifest(destination, { ...template, name, data, snapshot, member });
  }
}
