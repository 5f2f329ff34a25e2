// What the archive promises: it holds the committed log, a restore equals the cluster's state at
// that index, and no write that was acknowledged before a timestamp is missing at that timestamp.
import { isDeepStrictEqual } from 'node:util';
import { timestampOf } from '../../../node/src/store/apply/index.ts';
import { loadArchive } from '../../../node/src/operations/backup/archive/catalog.ts';
import { replacedObjects } from '../../../node/src/operations/backup/archive/merge.ts';
import type { Point } from '../../../node/src/operations/backup/archive/names.ts';
import { readEntries } from '../../../node/src/operations/backup/archive/reader.ts';
import { pointOf } from '../../../node/src/operations/backup/archive/segment.ts';
import type { BaseBackup, Timeline } from '../../../node/src/operations/backup/archive/timeline.ts';
import type { Destination } from '../../../node/src/operations/backup/index.ts';
import {
  SILENT_LOGGER,
  equalBytes,
  latin1FromBytes,
  messageOf,
  type World,
} from '../../../node/src/foundation/base/index.ts';
import { MemoryDisk } from '../../../node/src/foundation/base/testing/memory-disk.ts';
import { Replay, placeSnapshot } from '../../../node/src/store/member-data/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import { encode } from '../../../node/src/foundation/wire/index.ts';
import type { ArchiveReportRequest } from '../../../node/src/foundation/wire/gen/archive.ts';
import { KeyValue } from '../../../node/src/foundation/wire/gen/kv.ts';
import type { Entry } from '../../../node/src/foundation/wire/gen/raft.ts';
import type { Model } from '../checks/model/model.ts';
import type { OperationRecord } from '../checks/observer.ts';

const ALL = new Uint8Array(1);

export interface ArchiveCheckOptions {
  readonly store: Destination;
  readonly world: Omit<World, 'disk'>;
  /** Of the current cluster: a restore starts a new model. */
  readonly model: () => Model;
  readonly report: (check: string, text: string) => void;
}

export class ArchiveCheck {
  private readonly options: ArchiveCheckOptions;
  /** The highest acknowledged revision of each cluster. */
  private readonly acknowledged = new Map<Model, number>();
  /** By the id of a timestamp entry: what was true when it was proposed. */
  private readonly proposals = new Map<bigint, { wallMs: number; revision: number }>();
  private readonly watched = new WeakSet<Member>();
  private readonly calls = new WeakMap<OperationRecord, Model>();

  constructor(options: ArchiveCheckOptions) {
    this.options = options;
  }

  called(record: OperationRecord): void {
    this.calls.set(record, this.options.model());
  }

  returned(record: OperationRecord): void {
    const response = record.response as { header?: { revision: number } } | undefined;
    if (this.calls.get(record) !== this.options.model()) return;
    const revision = Math.max(this.acknowledgedRevision(), response?.header?.revision ?? 0);
    this.acknowledged.set(this.options.model(), revision);
  }

  /** Notes what is acknowledged whenever this member proposes a timestamp. */
  watch(member: Member): void {
    if (this.watched.has(member)) return;
    this.watched.add(member);
    const { proposer, world } = member;
    const propose = proposer.proposeAsLeader.bind(proposer);
    proposer.proposeAsLeader = (request, caller) => {
      const revision = this.acknowledgedRevision();
      this.proposals.set(request.id ?? 0n, { wallMs: world.clock.wallMs(), revision });
      return propose(request, caller);
    };
  }

  /** Members delete their log when they get this report, and operators rely on its time. */
  async reported({ timeline: id, archivedIndex, archivedMs }: ArchiveReportRequest): Promise<void> {
    this.acknowledgedRevision();
    if (archivedMs === 0) return;
    const { timelines } = await loadArchive(this.options.store);
    const ranges = timelines.find((timeline) => timeline.id === id)?.ranges ?? [];
    if (ranges.some(({ from, to }) => from.index <= archivedIndex && archivedIndex <= to.index)) {
      return;
    }
    this.options.report('archiveProgress', `${id} is not restorable at reported ${archivedIndex}`);
  }

  /** Whether everything that is acknowledged now can be restored. */
  async isCurrent(): Promise<boolean> {
    const { timelines } = await loadArchive(this.options.store);
    return timelines.some(({ ranges }) => {
      const end = ranges.at(-1)?.to;
      if (end === undefined || this.modelWith(end) !== this.options.model()) return false;
      return end.revision >= this.acknowledgedRevision();
    });
  }

  /** Restores every timeline from each of its base backups. */
  async finish(): Promise<void> {
    await this.deleteMergedParts();
    for (const timeline of (await loadArchive(this.options.store)).timelines) {
      const [hole] = timeline.holes;
      if (hole !== undefined) {
        this.options.report('archiveLog', `${timeline.id} has a hole after ${hole.afterIndex}`);
      }
      for (const [i, base] of timeline.bases.entries()) {
        const end = timeline.bases[i + 1]?.archive.end ?? timeline.ranges.at(-1)?.to;
        await this.restore(timeline, base, end?.index ?? 0).catch((error: unknown) => {
          // Only the last upload of an archiver that never came back can stay torn, and it was not
          // reported as archived.
          if (this.isTornEnd(timeline, error)) return;
          this.options.report('archiveRestore', `${timeline.id}: ${messageOf(error)}`);
        });
      }
    }
  }

  /** Archivers do this later than a run lasts. */
  private async deleteMergedParts(): Promise<void> {
    const context = { destination: this.options.store, key: () => Promise.resolve(undefined) };
    for (const timeline of (await loadArchive(context.destination)).timelines) {
      for await (const object of replacedObjects(context, timeline, Infinity)) {
        await context.destination.remove(object);
      }
    }
  }

  private isTornEnd({ segments }: Timeline, error: unknown): boolean {
    return messageOf(error).includes(`${segments.at(-1)?.object} is damaged: its checksum`);
  }

  private async restore(timeline: Timeline, base: BaseBackup, toIndex: number): Promise<void> {
    const { store } = this.options;
    const model = this.modelWith(base.archive.end);
    if (model === undefined) throw new Error(`no cluster committed the end of ${base.name}`);
    const world = { ...this.options.world, disk: new MemoryDisk() };
    await world.disk.makeDirectory('restore');
    await placeSnapshot(world, store.read(base.data.object, 0), 'restore/db');
    const replay = await Replay.open(world, 'restore/db', SILENT_LOGGER);
    if (replay.index > base.archive.end.index) throw new Error(`${base.name} is beyond its end`);
    for await (const batch of readEntries(store, timeline, replay.index + 1, toIndex, undefined)) {
      for (const entry of batch) {
        this.checkEntry(entry, model);
        await replay.apply([entry]);
        if (timestampOf(entry) !== undefined) this.checkState(replay, entry, model);
      }
    }
    if (replay.index < toIndex) throw new Error(`the replay ended at ${replay.index}`);
    const leases = model.restoredAt(replay.index, 0).leases.all();
    const idsOf = (all: readonly { id: bigint }[]): string[] => all.map(({ id }) => `${id}`).sort();
    if (!isDeepStrictEqual(idsOf([...replay.leaseTable.values()]), idsOf(leases))) {
      throw new Error(`the leases differ at index ${replay.index}`);
    }
    await replay.close();
  }

  private checkEntry(entry: Entry, model: Model): void {
    const committed = model.entryAt(entry.index);
    if (committed?.term === entry.term && equalBytes(committed.data, entry.data)) return;
    throw new Error(`archived entry ${entry.index} is not the committed one`);
  }

  private checkState({ store }: Replay, entry: Entry, model: Model): void {
    const revision = model.revisionAt(entry.index) ?? 0;
    const textOf = (kv: KeyValue): string => latin1FromBytes(encode(KeyValue, kv));
    const expected = model.store.range({ from: '', to: undefined }, revision).map(textOf);
    const restored = [...store.range(ALL, ALL).kvs].map(textOf);
    if (store.revision !== revision || !isDeepStrictEqual(restored, expected)) {
      throw new Error(`the restored keys differ at index ${entry.index}`);
    }
    const timestamp = timestampOf(entry);
    const proposal = this.proposals.get(timestamp?.id ?? 0n);
    if (timestamp === undefined || proposal === undefined) return;
    if (timestamp.timeMs > proposal.wallMs || revision < proposal.revision) {
      this.options.report(
        'archivePromise',
        `entry ${entry.index} promises time ${timestamp.timeMs} at revision ${revision}; it was proposed at ${proposal.wallMs}, after revision ${proposal.revision} was acknowledged`,
      );
    }
  }

  private acknowledgedRevision(): number {
    const model = this.options.model();
    if (!this.acknowledged.has(model)) this.acknowledged.set(model, 0);
    return this.acknowledged.get(model) ?? 0;
  }

  private modelWith({ index, id }: Point): Model | undefined {
    return [...this.acknowledged.keys()].find((model) => {
      const entry = model.entryAt(index);
      return entry !== undefined && pointOf(entry)?.id === id;
    });
  }
}
