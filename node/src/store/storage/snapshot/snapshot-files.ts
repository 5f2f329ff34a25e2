// The files in <data-dir>/member/snap: raft snapshots (.snap) and databases received from the
// leader (.snap.db). Each is created atomically.
import { present } from '../../../foundation/base/assert.ts';
import { freeBytes } from '../../../foundation/base/bytes.ts';
import type { Distribution } from '../../../foundation/base/distribution.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Clock, Disk, DiskFile } from '../../../foundation/base/world.ts';
import { writeStream } from '../../../foundation/base/write-stream.ts';
import type { Snapshot } from '../../../foundation/wire/gen/raft.ts';
import {
  databaseFileName,
  databaseIndexOf,
  decodeSnapshotFile,
  encodeSnapshotFile,
  isSnapshotFileName,
  snapshotFileName,
} from './snapshot-file.ts';
import { SnapshotTimes } from './snapshot-times.ts';

/** Checks a database while it arrives, and again when it is complete. */
interface Verifier {
  observe(block: Uint8Array, position: number): void;
  /** Rejects if the file must not be used. */
  verify(path: string): Promise<void>;
}

export class SnapshotFiles {
  readonly times = new SnapshotTimes();
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly logger: Logger;
  private readonly clock: Clock | undefined;
  private received = 0;

  /** @param clock enables `times` */
  constructor(disk: Disk, directory: string, logger: Logger, clock?: Clock) {
    this.disk = disk;
    this.directory = directory;
    this.logger = logger;
    this.clock = clock;
  }

  /** Durably writes the snapshot file. Record the snapshot in the WAL only after this resolves. */
  async save(snapshot: Snapshot): Promise<void> {
    const metadata = present(snapshot.metadata, 'a snapshot to save has metadata');
    if (metadata.index === 0) return;
    const path = this.pathOf(snapshotFileName(metadata.term, metadata.index));
    const temporary = `${path}.tmp`;
    const beganMs = this.nowMs();
    const encoded = encodeSnapshotFile(snapshot);
    this.observe(this.times.encoding, beganMs);
    await this.write(temporary, this.times.sync, (file) => file.writeAt(encoded, 0));
    await this.disk.rename(temporary, path);
    await this.disk.syncDirectory(this.directory);
    this.observe(this.times.save, beganMs);
  }

  /**
   * Undefined if the snapshot has no file.
   * @throws Error if the file is corrupt
   */
  async load({ term, index }: { term: number; index: number }): Promise<Snapshot | undefined> {
    const path = this.pathOf(snapshotFileName(term, index));
    if (!(await this.disk.exists(path))) return undefined;
    const file = await this.disk.open(path, 'read');
    try {
      const content = new Uint8Array(file.size());
      await file.readAtAsync(content, 0);
      return decodeSnapshotFile(content);
    } finally {
      await file.close();
    }
  }

  /**
   * Durably saves the database of the snapshot at `index`. The chunks are freed after they are
   * written.
   * @returns the size in bytes
   */
  saveDatabase(
    index: number,
    chunks: AsyncIterable<Uint8Array>,
    verifier?: Verifier,
  ): Promise<number> {
    return this.saveDatabaseAs(databaseFileName(index), chunks, verifier);
  }

  /** Like saveDatabase, with any file name. */
  async saveDatabaseAs(
    name: string,
    chunks: AsyncIterable<Uint8Array>,
    verifier?: Verifier,
  ): Promise<number> {
    const path = this.pathOf(name);
    const temporary = this.pathOf(`tmp-${this.received++}-${name}`);
    const beganMs = this.nowMs();
    let sizeBytes = 0;
    await this.write(temporary, this.times.databaseSync, async (file) => {
      sizeBytes = await writeStream(file, freedAfterUse(chunks), (block, position) =>
        verifier?.observe(block, position),
      );
      await verifier?.verify(temporary);
    });
    // An existing file is complete: it comes from an earlier attempt whose response was lost.
    if (await this.disk.exists(path)) await this.disk.remove(temporary);
    else await this.disk.rename(temporary, path);
    await this.disk.syncDirectory(this.directory);
    this.observe(this.times.databaseSave, beganMs);
    this.logger.info('stored the database received from the leader', { path, bytes: sizeBytes });
    return sizeBytes;
  }

  /** Indexes of all snapshots that have a file. */
  async indexes(): Promise<number[]> {
    const names = (await this.disk.list(this.directory)).filter(isSnapshotFileName);
    return names.map((name) => Number.parseInt(name.slice(name.indexOf('-') + 1), 16));
  }

  databasePath(index: number): string {
    return this.pathOf(databaseFileName(index));
  }

  /** Deletes received databases older than `index` (etcd: ReleaseSnapDBs). */
  async releaseDatabases(index: number): Promise<void> {
    for (const name of await this.disk.list(this.directory)) {
      const found = databaseIndexOf(name);
      if (found === undefined || found >= index) continue;
      this.logger.info('deleting an outdated database received from a leader', { path: name });
      // The purger may have deleted it already, and a leftover file is harmless.
      await this.disk.remove(this.pathOf(name)).catch((error: unknown) => {
        this.logger.warn('could not delete an outdated database', { path: name, error });
      });
    }
  }

  /**
   * Deletes temporary files from an earlier run. Call it before anything writes to the directory.
   */
  async removeOrphans(): Promise<void> {
    for (const name of await this.disk.list(this.directory)) {
      const isOrphan =
        name.startsWith('db.tmp') || name.startsWith('tmp') || name.endsWith('.snap.tmp');
      if (!isOrphan) continue;
      this.logger.info('deleting a temporary file left by an interrupted write', { path: name });
      await this.disk.remove(this.pathOf(name));
    }
  }

  private pathOf(name: string): string {
    return `${this.directory}/${name}`;
  }

  private nowMs(): number {
    return this.clock?.monotonicMs() ?? 0;
  }

  private observe(seconds: Distribution, beganMs: number): void {
    if (this.clock !== undefined) seconds.observe((this.clock.monotonicMs() - beganMs) / 1000);
  }

  /** Writes and syncs a file, removing it on failure. */
  private async write(
    path: string,
    syncSeconds: Distribution,
    fill: (file: DiskFile) => Promise<void>,
  ): Promise<void> {
    const file = await this.disk.open(path, 'create');
    try {
      await file.truncate(0);
      await fill(file);
      const filledMs = this.nowMs();
      await file.datasync();
      this.observe(syncSeconds, filledMs);
      await file.close();
    } catch (error) {
      this.logger.warn('could not store a Raft snapshot', { path, error });
      await file.close().catch(() => {}); // report the original error
      await this.disk.remove(path).catch(() => {});
      throw error;
    }
  }
}

async function* freedAfterUse(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    yield chunk;
    freeBytes(chunk);
  }
}
