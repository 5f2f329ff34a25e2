// Stores the database of the leader's snapshot, and keeps the reason if that fails: the leader only
// sends it again, so the member would seem to be catching up.
import { messageOf, sizeText, type World } from '../../../foundation/base/index.ts';
import { ReceivedFile, type SnapshotFiles } from '../../storage/index.ts';

export interface ReceiverDeps {
  readonly world: World;
  readonly paths: { readonly snapDir: string };
  readonly files: SnapshotFiles;
  readonly state: { readonly appliedIndex: number };
}

export class SnapshotReceiver {
  private readonly deps: ReceiverDeps;
  private failed: { readonly index: number; readonly cause: string } | undefined;

  constructor(deps: ReceiverDeps) {
    this.deps = deps;
  }

  /** Why the last snapshot was not stored. Another leader may send the entries instead. */
  get failure(): string | undefined {
    const { failed, deps } = this;
    return failed && deps.state.appliedIndex < failed.index ? failed.cause : undefined;
  }

  /**
   * @returns the size in bytes
   * @throws Error, and keeps nothing
   */
  async receive(index: number, database: AsyncIterable<Uint8Array>): Promise<number> {
    const file = new ReceivedFile(this.deps.world);
    const freeBytes = (await this.freeBytes()) ?? Infinity;
    let isInterrupted = false;
    async function* chunks(): AsyncGenerator<Uint8Array> {
      try {
        for await (const chunk of database) {
          // The size is known after the first block. A full disk would also stop the log.
          if ((file.sizeBytes ?? 0) > freeBytes) break;
          yield chunk;
        }
      } catch (error) {
        isInterrupted = true;
        throw error;
      }
      if ((file.sizeBytes ?? 0) > freeBytes)
        throw Object.assign(new Error('ENOSPC: not enough disk space'), { code: 'ENOSPC' });
    }
    try {
      const sizeBytes = await this.deps.files.saveDatabase(index, chunks(), file);
      this.failed = undefined;
      return sizeBytes;
    } catch (error) {
      // A transfer that breaks off, as after an election, shows nothing about this member.
      if (isInterrupted) throw error;
      this.failed = { index, cause: await this.causeOf(error, index, file) };
      // The leader logs this message.
      throw new Error(this.failed.cause, { cause: error });
    }
  }

  private async freeBytes(): Promise<number | undefined> {
    const { world, paths } = this.deps;
    return world.disk.availableBytes?.(paths.snapDir).catch(() => undefined);
  }

  private async causeOf(error: unknown, index: number, { sizeBytes }: ReceivedFile) {
    const freeBytes = await this.freeBytes();
    const sizes = [
      ...(sizeBytes === undefined ? [] : [`the snapshot has ${sizeText(sizeBytes)}`]),
      ...(freeBytes === undefined ? [] : [`${sizeText(freeBytes)} are free`]),
    ].join(', and ');
    return `${messageOf(error)} (${this.deps.files.databasePath(index)})${sizes && `; ${sizes}`}`;
  }
}
