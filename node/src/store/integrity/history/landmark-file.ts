// Collects the landmarks of the applied entries in `member/history`. The file only adds evidence: a
// member works without it, and etcd ignores it.
import { type EntryId, type Log } from '../../raft/index.ts';
import {
  concatBytes,
  crc32c,
  equalBytes,
  formatId,
  messageOf,
  utf8FromText,
  type ClusterId,
  type Disk,
  type Logger,
} from '../../../foundation/base/index.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';
import { type DataPaths } from '../../server-flags/paths.ts';
import {
  MAX_LANDMARKS,
  firstConflict,
  jsonFromLandmarks,
  landmarksFromJson,
  withEntries,
  type Landmark,
} from './landmarks.ts';
import { readSmallFile, writeSmallFile } from './small-file.ts';

const NEWLINE = 10;

/** The part of `OpenedFiles` that the file is opened from. */
interface Source {
  readonly paths: DataPaths;
  readonly clusterId: ClusterId;
  readonly log: Log;
  readonly appliedIndex: number;
  readonly stored: EntryId;
}

export class LandmarkFile {
  /** In ascending order. */
  list: readonly Landmark[] = [];
  private readonly disk: Disk;
  private readonly logger: Logger;
  private readonly source: Source;
  private written = this.list;
  private writing = Promise.resolve();

  private constructor(disk: Disk, logger: Logger, source: Source) {
    this.disk = disk;
    this.logger = logger;
    this.source = source;
  }

  static async open(disk: Disk, logger: Logger, source: Source): Promise<LandmarkFile> {
    const file = new LandmarkFile(disk, logger, source);
    const { log, appliedIndex, paths } = source;
    try {
      file.list = file.written = await file.read();
    } catch (error) {
      logger.warn('discarded the history file', { path: paths.history, error: messageOf(error) });
    }
    // The file lags after a crash, or after etcd or an older version ran on this directory.
    const from = Math.max(log.firstIndex, (file.list.at(-1)?.index ?? 0) + 1);
    if (from <= appliedIndex) file.add(log.slice(from - 1, appliedIndex));
    return file;
  }

  /** Call `save` afterwards. */
  add(entries: readonly Entry[]): void {
    this.list = withEntries(this.list, entries, this.source.log);
  }

  /** Copies the leader's landmarks for the entries that its snapshot at `index` replaces. */
  adopt(leaders: readonly Landmark[], index: number): void {
    const newest = this.list.at(-1)?.index ?? 0;
    const skipped = leaders.filter((one) => one.index > newest && one.index <= index);
    if (skipped.length > 0) this.list = [...this.list, ...skipped].slice(-MAX_LANDMARKS);
  }

  /** Writes any changes in the background. */
  save(): void {
    if (this.list === this.written) return;
    const list = (this.written = this.list);
    this.writing = this.writing.then(() => (list === this.list ? this.write(list) : undefined));
  }

  idle(): Promise<void> {
    return this.writing;
  }

  private async write(list: readonly Landmark[]): Promise<void> {
    const path = this.source.paths.history;
    const json = utf8FromText(jsonFromLandmarks(list));
    try {
      await writeSmallFile(
        this.disk,
        path,
        concatBytes([headerFor(this.source.clusterId, json), json]),
      );
    } catch (error) {
      this.logger.warn('failed to write the history file', { path, error: messageOf(error) });
    }
  }

  private async read(): Promise<Landmark[]> {
    const { paths, clusterId, stored } = this.source;
    if (stored.index === 0) return [];
    const all = await readLandmarks(this.disk, paths, clusterId);
    // The database may have been replaced by an older one.
    const list = all.filter(({ index }) => index <= stored.index);
    if (firstConflict(list, [stored]) !== undefined)
      throw new Error('it does not match the database');
    return list;
  }
}

/** @throws Error if the file is unusable */
export async function readLandmarks(
  disk: Disk,
  paths: DataPaths,
  clusterId: ClusterId,
): Promise<Landmark[]> {
  const bytes = await readSmallFile(disk, paths.history);
  if (bytes === undefined) return [];
  const json = bytes.subarray(bytes.indexOf(NEWLINE) + 1);
  if (!equalBytes(bytes.subarray(0, bytes.length - json.length), headerFor(clusterId, json)))
    throw new Error('it is damaged, or belongs to another cluster');
  return landmarksFromJson(json);
}

const headerFor = (clusterId: ClusterId, json: Uint8Array): Uint8Array =>
  utf8FromText(`${formatId(clusterId)} ${crc32c(0, json)}\n`);
