// Stores backups in a directory, for example on a local disk, a Kubernetes volume or a network
// share.
import { randomInt } from 'node:crypto';
import { createReadStream, open } from 'node:fs';
import { access, constants, mkdir, readFile, opendir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { codeOf, ifMissing, writeStream } from '../../../foundation/base/index.ts';
import { syncDirectory } from '../../../foundation/platform/real-disk.ts';
import { RealFile } from '../../../foundation/platform/real-file.ts';
import { isArchiveObject } from '../archive/names.ts';
import { mountProblem } from '../../kubeadm/mount.ts';
import { nodeBackup } from '../../kubeadm/index.ts';
import type { Destination, Listing, StoredObject } from './destination.ts';
import { directoryListing } from './directory-listing.ts';
import { BackupError, DeniedError, NoDestinationError } from '../errors.ts';
import { backupOf } from '../manifest.ts';
import { streamOf } from '../pieces.ts';

const PART_SUFFIX = '.part';
/** The object name, followed by a number that identifies the writer. */
const PART = /^(?<object>.+)-\d+\.part$/;
/**
 * An active upload has a recent modification time. An abandoned one can be as large as a backup and
 * take the space that the next one needs.
 */
const ABANDONED_AGE_MS = 60 * 60_000;
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;

const openFile = promisify(open);

export class DirectoryDestination implements Destination {
  readonly label: string;
  private readonly directory: string;
  private readonly node = nodeBackup();

  constructor(directory: string) {
    this.directory = directory;
    this.label = directory;
  }

  async prepare(): Promise<void> {
    const problem = this.node && (await mountProblem(this.directory, this.node));
    if (problem !== undefined) throw new BackupError('Destination', problem);
    await this.attempt('create', () =>
      mkdir(this.directory, { recursive: true, mode: DIRECTORY_MODE }),
    );
    await this.attempt('write to', () => access(this.directory, constants.W_OK));
  }

  openListing(): Listing {
    const listing = directoryListing(this.directory, (name) => !name.endsWith(PART_SUFFIX));
    return (after, limit) => this.attempt('read', () => listing(after, limit));
  }

  async put(name: string, content: Uint8Array): Promise<void> {
    await this.write(name, streamOf(content));
  }

  get(name: string): Promise<Uint8Array> {
    return this.attempt('read', () => readFile(join(this.directory, name)), name);
  }

  async *read(name: string, from: number): AsyncGenerator<Uint8Array, void, undefined> {
    const stream = createReadStream(join(this.directory, name), {
      start: from,
      highWaterMark: 1 << 20,
    });
    try {
      yield* stream as AsyncIterable<Buffer>; // no encoding is set
    } catch (error) {
      throw this.explained('read', error, name);
    } finally {
      stream.destroy();
    }
  }

  remove(name: string): Promise<void> {
    return this.attempt('remove from', () => rm(join(this.directory, name), { force: true }), name);
  }

  async sweep(agreedMs: () => Promise<number>): Promise<number> {
    const parts = await this.partialUploads();
    const oldAt = (nowMs: number) =>
      parts.filter(({ modifiedAtMs }) => modifiedAtMs <= nowMs - ABANDONED_AGE_MS);
    const old = oldAt(Date.now()).length > 0 ? oldAt(await agreedMs()) : [];
    for (const { name } of old) await this.remove(name);
    return old.length;
  }

  partialUploads(): Promise<StoredObject[]> {
    return this.attempt('read', async () => {
      const parts: StoredObject[] = [];
      for await (const { name } of await opendir(this.directory, { bufferSize: 4096 })) {
        if (!isPartialUpload(name)) continue;
        // The upload may have finished since the directory was read.
        const found = await stat(join(this.directory, name)).catch(ifMissing);
        if (found !== undefined)
          parts.push({ name, bytes: found.size, modifiedAtMs: found.mtimeMs });
      }
      return parts;
    });
  }

  close(): void {}

  /**
   * Writes to a temporary name first, so that an interrupted write never looks like a complete
   * object.
   */
  async write(name: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const path = join(this.directory, name);
    // Two archivers can write the same segment, and in containers they have the same process id.
    const writer = isArchiveObject(name) ? randomInt(2 ** 47) : process.pid;
    const part = `${path}-${writer}${PART_SUFFIX}`;
    await this.prepare();
    const file = new RealFile(
      part,
      await this.attempt('write to', () => openFile(part, 'w', FILE_MODE), name),
    );
    try {
      try {
        const datasync = () => this.attempt('write to', () => file.datasync(), name);
        const writevAt = (parts: readonly Uint8Array[], position: number) =>
          this.attempt('write to', () => file.writevAt(parts, position), name);
        await writeStream({ writevAt, datasync }, content);
        await datasync();
      } finally {
        // A network file system may report a failed write only now.
        await this.attempt('write to', () => file.close(), name);
      }
      await this.attempt('write to', () => rename(part, path), name);
      await this.attempt('write to', () => syncDirectory(this.directory));
    } catch (error) {
      await rm(part, { force: true }).catch(() => {});
      throw error;
    }
  }

  private async attempt<T>(what: string, work: () => Promise<T>, name?: string): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw this.explained(what, error, name);
    }
  }

  private explained(what: string, error: unknown, name?: string): BackupError {
    const code = codeOf(error);
    const cause = { cause: error };
    if (code === 'ENOENT' && name !== undefined && what === 'read') {
      return new BackupError('NotFound', `${join(this.directory, name)} does not exist`, cause);
    }
    const hint = HINTS[code ?? ''] ?? String(error);
    const problem = `cannot ${what} directory ${this.directory}: ${hint}`;
    if (code === 'ENOENT') return new NoDestinationError(problem, cause);
    if (code === 'EACCES' || code === 'EPERM') return new DeniedError(problem, cause);
    return new BackupError('Destination', problem, cause);
  }
}

/** Other programs may share the directory and use similar names for their own partial files. */
function isPartialUpload(name: string): boolean {
  const object = PART.exec(name)?.groups?.['object'];
  return object !== undefined && (backupOf(object) !== undefined || isArchiveObject(object));
}

const HINTS: Readonly<Record<string, string>> = {
  ENOSPC:
    'the disk is full. Free up space, keep fewer backups (--keep, --keep-days) or expand the volume; no partial file is left behind',
  EDQUOT: 'the disk quota is exceeded. Free up space or raise the quota',
  EFBIG: 'the file exceeds the size limit of the file system or of ulimit -f',
  ENOENT: 'it does not exist. Check that the volume is mounted',
  EACCES: "permission denied. In a pod, the volume must be owned by the pod's fsGroup",
  EPERM: 'permission denied',
  ENOTDIR:
    "it is not a directory. To restore a single snapshot file, use 'binnacle util snapshot restore'",
  EROFS: 'the file system is read-only',
};
